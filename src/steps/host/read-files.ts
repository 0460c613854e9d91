import { type Command, changes, reads, script } from '../../base/command.ts'
import { immutableSuffix, valueLogSuffix } from '../../evnode/store.ts'
import { gentlyText, partBytes, partText, quoted, sumText } from './digest-text.ts'
import { dataBytesText, fileFormat } from './list-files.ts'
import { listingBytesMax, type Marks } from './manifest.ts'
import { largeFileBytes, partOfText } from './read-parts.ts'
import type { Tree } from './tree.ts'

/** How contents are read. */
export interface Reading {
  /** Where the digests are noted; without it they are only printed. */
  readonly marks?: Marks
  /** The node of the source runs, so a file may have vanished there, and never have come to a peer. */
  readonly running?: boolean
  /** The chain runs on this host: its node comes first on processor and disk. */
  readonly gently?: boolean
}

/** One program reads up to this many small files, or bytes of them. */
const batchFiles = 64
const batchBytes = partBytes

/** Reads the named files and prints a line for each, as `listFiles` does, with its digest. */
export function readFiles(
  tree: Tree,
  paths: readonly string[],
  reading: Reading,
  timeoutMs = 120_000,
): Command {
  const argv = script(
    // Within the function $$ names another process: that of the shell around it.
    `${readFilesText}\nif [ "$5" = gently ]; then ${gentlyText}; fi\nread_files "$@"`,
    ...readWords(tree, reading),
    reading.gently === true ? 'gently' : 'fast',
  )
  const options = {
    stdin: paths.map((path) => `${path}\n`).join(''),
    timeoutMs,
    outputBytesMax: listingBytesMax,
  }
  const says = `read files of ${tree.what} for their digests`
  return reading.marks === undefined
    ? reads(says, argv, options)
    : changes(`${says}, and note them`, argv, options)
}

/** Arguments of the shell function `read_files`. */
export const readWords = (tree: Tree, { marks, running }: Reading): string[] => [
  tree.root,
  marks?.file ?? '',
  marks?.scope ?? '',
  running === true ? 'running' : 'still',
]

/**
 * Reads one piece of the work: `full PATHS`, `holes PATH` or `part N PATH`, with tabs. Of a file that is mostly holes GNU tar reads only
 * the data, and its sparse form is digested: a preallocated log of 2 GiB takes milliseconds instead of 14 s.
 */
const pieceText = `
${sumText}
read_piece() (
  set -f
  IFS="$(printf '\\t')"
  set -- $1
  kind=$1
  shift
  case $kind in
    full) sum "$@" ;;
    holes) said=$(tar --format=gnu --sparse --mtime=@0 --owner=0 --group=0 --numeric-owner --mode=0600 -cf - -- "$1" | sum)
      printf '%s\\tholes\\t%s\\n' "\${said%% *}" "$1" ;;
    part) said=$(${partText('$2', '$1')} | sum)
      printf '%s\\t%s\\t%s\\n' "\${said%% *}" "$1" "$2"
      [ -e "$2" ] ;;
  esac
)`.trim()

/** With less to read, and fewer pieces, other programs would take longer than the reading. */
const muchBytes = 16 * 1024 * 1024
const muchPieces = 12

/**
 * Reads paths from stdin, one a line. One program reads a little; for much it uses all cores, and openssl if the host has it.
 */
export const readFilesText = `
read_files() (
  root=$1 marks=$2 scope=$3 state=$4 with= tab=$(printf '\\t')
  cd "$root"
  scratch=$(mktemp -d /tmp/evha-read.XXXXXX)
  trap 'rm -rf -- "$scratch"' EXIT
  trap 'exit 143' HUP INT TERM
  read -r boot < /proc/sys/kernel/random/boot_id
  format='${fileFormat}'
  pieces='${quoted(pieceText)}'
  eval "$pieces"
  export LC_ALL=C scratch boot scope marks format with
  xargs -d '\\n' -r sh -c 'exec find "$@" -maxdepth 0 -type f -printf "$format"' sh > "$scratch/list" || [ "$state" = running ]
  parts=/dev/null
  if [ -n "$marks" ] && [ -e "$marks.parts" ]; then parts=$marks.parts; fi
  awk -F '\\t' '${partOfText}
    function flush() { if (count) { print "full" batch; pieces++ } batch = ""; count = bytes = 0 }
    part == 1 { if ($4 == ENVIRON["boot"] " " ENVIRON["scope"]) known[$1, $2] = $3; next }
    { split($1, at, ":"); size = at[4] + 0 }
    { data += $2 * 512 < size ? $2 * 512 : size }
    $3 ~ /[.]${valueLogSuffix}$/ {
      print $3 > (ENVIRON["scratch"] "/logs")
      dir = $3; sub("/[^/]*$", "", dir); if (!(dir in logs)) print dir > (ENVIRON["scratch"] "/log-dirs"); logs[dir]
    }
    size > 1048576 && $2 * 1024 < size { print "holes\\t" $3; pieces++; next }
    size >= ${largeFileBytes} {
      name = partOf($3, at[3], at[4])
      for (k = 0; k * ${partBytes} < size; k++)
        if ((name, k) in known) print known[name, k] "\\t" k "\\t" $3 > (ENVIRON["scratch"] "/sums.known")
        else print "part\\t" k "\\t" $3
      next
    }
    { if (count == ${batchFiles} || bytes + size > ${batchBytes}) flush(); batch = batch "\\t" $3; count++; bytes += size }
    END { flush(); if (data > ${muchBytes} || pieces > ${muchPieces}) print "" > (ENVIRON["scratch"] "/much") }
  ' part=1 "$parts" part=2 "$scratch/list" > "$scratch/pieces"
  if [ ! -e "$scratch/much" ]; then
    while IFS= read -r one; do read_piece "$one" || [ "$state" = running ]; done < "$scratch/pieces" > "$scratch/sums"
  else
    with=$(fastest)
    tr '\\n' '\\0' < "$scratch/pieces" |
      xargs -0 -r -n 1 -P "$(nproc)" sh -c "$pieces"'; read_piece "$1" >> "$scratch/sums.$$"' sh || [ "$state" = running ]
    cat "$scratch"/sums.* > "$scratch/sums" 2> /dev/null || :
    # The digest of a large file is that over its parts.
    awk -F '\\t' 'NF == 3 && $2 != "holes" { part[$3, $2] = $1; if ($2 + 0 >= parts[$3] + 0) parts[$3] = $2 + 1 }
      END { for (path in parts) { all = ""; for (k = 0; k < parts[path]; k++) all = all part[path, k]; print all "\\t" path } }
    ' "$scratch/sums" > "$scratch/large"
    while IFS="$tab" read -r all path; do
      all=$(printf %s "$all" | sha256sum)
      printf '%s\\tparts\\t%s\\n' "\${all%% *}" "$path"
    done < "$scratch/large" >> "$scratch/sums"
  fi
  logs=/dev/null
  if [ -e "$scratch/logs" ]; then logs=$scratch/logs; fi
  # Looking for a newer log reads the names of all tables, which takes longer than reading a small log once more.
  if [ -e "$scratch/log-dirs" ] && [ -e "$scratch/much" ]; then
    while IFS= read -r dir; do printf '%s\\n' "$dir"/*.${valueLogSuffix}; done < "$scratch/log-dirs" > "$logs"
  fi
  if [ -n "$marks" ] && [ ! -d "\${marks%/*}" ]; then mkdir -p "\${marks%/*}"; fi
  awk -F '\\t' '${dataBytesText}
    function dirOf(path) { sub("[^/]*$", "", path); return path }
    function numberIn(path) { sub(".*/", "", path); return path + 0 }
    function isDoneWith(path) { return path ~ /[.]${immutableSuffix}$/ || (path ~ /[.]${valueLogSuffix}$/ && numberIn(path) < newest[dirOf(path)]) }
    BEGIN { marks = ENVIRON["marks"]; boot = ENVIRON["boot"]; scope = ENVIRON["scope"] }
    part == 1 { if (numberIn($0) > newest[dirOf($0)]) newest[dirOf($0)] = numberIn($0); next }
    part == 2 && NF == 3 { if ($2 == "holes" || $2 == "parts") digest[$3] = $2 ":" $1; next }
    part == 2 { digest[substr($0, 67)] = "full:" substr($0, 1, 64); next }
    !($3 in digest) { missing = 1; next }
    { split($1, at, ":"); print at[4] "\\t" dataBytes($2, at[4]) "\\t" digest[$3] "\\t" at[3] "\\t" $3 }
    marks != "" && isDoneWith($3) { print "w" at[1] ":" at[3] ":" at[4] "\\t" digest[$3] "\\t" boot >> marks; next }
    marks != "" { print "c" at[1] ":" at[2] ":" at[4] "\\t" digest[$3] "\\t" scope >> marks }
    END { if (missing) exit 3 }
  ' part=1 "$logs" part=2 "$scratch/sums" part=3 "$scratch/list" || [ "$state" = running ]
)`.trim()
