import { type Command, changes, reads, script } from '../../base/command.ts'
import { immutableSuffix } from '../../evnode/store.ts'
import { inOrderText } from './kept-list.ts'
import { listingBytesMax, type Marks } from './manifest.ts'
import type { Tree } from './tree.ts'

/** How to list a tree. */
export interface Listing {
  /** Where known digests are noted; without them every file is `unread`. */
  readonly marks?: Marks
  /** Changes nothing on the host, so the list is not kept there. */
  readonly looksOnly?: boolean
  /** Files may vanish meanwhile: the node runs. */
  readonly running?: boolean
}

/** What is known of a file: `INODE:CTIME:MTIME:SIZE BLOCKS PATH`, tabs between. */
export const fileFormat = '%i:%C@:%T@:%s\\t%b\\t%p\\n'

/** In awk: what a file takes on the disk, at most its size. As text: from 2 GiB on mawk prints a number rounded, or cut off. */
export const dataBytesText = `
    function dataBytes(blocks, size) { return sprintf("%.0f", blocks * 512 < size + 0 ? blocks * 512 : size) }`

/**
 * Prints `# ID TIME`, then a line `SIZE BYTES DIGEST MTIME PATH` for each file, with tabs. It reads no content: a digest is printed if
 * it was noted before. The time is printed while the node runs.
 */
export function listFiles(tree: Tree, listing: Listing, timeoutMs = 120_000): Command {
  const argv = script(`${listFilesText}\nlist_files "$@"`, ...listWords(tree, listing))
  const options = { timeoutMs, outputBytesMax: listingBytesMax }
  return argv.at(-1) === 'keep'
    ? changes(`list ${tree.what}, and keep the list`, argv, options)
    : reads(`list ${tree.what}`, argv, options)
}

const listWords = (tree: Tree, { marks, looksOnly, running }: Listing): string[] => [
  tree.root,
  tree.dir,
  tree.leftOut.join(' '),
  marks?.file ?? '',
  marks?.scope ?? '',
  running === true ? 'running' : 'still',
  marks === undefined || looksOnly === true ? '' : 'keep',
]

/** In a shell: puts the names that `find` leaves out into `$@`. */
export const leaveOutText = `set -f -- -name ''
  for name in $out; do set -- "$@" -o -name "$name"; done
  set +f`

/** Two changes within one tick of a file system's clock get the same time. Some file systems count whole seconds. */
const tickSeconds = 0.05
const coarseTickSeconds = 2

/**
 * The same few programs, whatever the number of files. It keeps two lists for `listChanges`. `MARKS.told` has all files.
 * `MARKS.rest` has the directories in place of their tables; it is empty if the node runs or a directory has just changed.
 */
const listFilesText = `
${inOrderText}
list_files() (
  root=$1 dir=$2 out=$3 marks=$4 scope=$5 state=$6 keep=$7 told= rest= now=0 known=/dev/null
  [ -d "$root/$dir" ] || exit 0
  cd "$root"
  ${leaveOutText}
  if [ -n "$marks" ] && [ -e "$marks" ]; then known=$marks; fi
  if [ -n "$keep" ]; then
    told=$marks.new rest=$marks.rest
    [ -d "\${marks%/*}" ] || mkdir -p "\${marks%/*}"
  fi
  read -r boot < /proc/sys/kernel/random/boot_id
  read -r id < /proc/sys/kernel/random/uuid
  began=$(date +%s.%N)
  if [ "$state" = running ]; then now=\${began%.*}; fi
  export LC_ALL=C boot scope id told rest now began
  { find "$dir" '(' "$@" ')' -prune -o -type f -printf '${fileFormat}' -o -type d -printf 'd${fileFormat}' || [ "$state" = running ]; echo end; } |
  awk -F '\\t' '${dataBytesText}
    part == 1 && $0 == "end" { isWhole = 1; next }
    part == 1 && /^d/ {
      resting[++r] = substr($0, 2); dirs[++d] = $3; split($1, at, ":")
      if (ENVIRON["began"] - at[2] < (at[2] ~ /[.]0*$/ ? ${coarseTickSeconds} : ${tickSeconds})) isStirring = 1
      next
    }
    part == 1 && $3 !~ /[.]${immutableSuffix}$/ { resting[++r] = $0 }
    part == 1 { line[++n] = $0; split($1, at, ":"); wanted["w" at[1] ":" at[3] ":" at[4]]; wanted["c" at[1] ":" at[2] ":" at[4]]; next }
    $1 in wanted && ($3 == boot || $3 == scope) { digest[$1] = $2 }
    BEGIN { boot = ENVIRON["boot"]; scope = ENVIRON["scope"]; told = ENVIRON["told"]; rest = ENVIRON["rest"] }
    END {
      if (!isWhole) exit 1
      print "# " ENVIRON["id"] " " ENVIRON["now"]
      if (told != "") print "# " ENVIRON["id"] > told
      for (k = 1; told != "" && k <= d; k++) print dirs[k] "/" > told
      for (k = 1; k <= n; k++) {
        split(line[k], file, "\\t"); split(file[1], at, ":")
        written = "w" at[1] ":" at[3] ":" at[4]; changed = "c" at[1] ":" at[2] ":" at[4]
        known = written in digest ? digest[written] : changed in digest ? digest[changed] : "unread"
        print at[4] "\\t" dataBytes(file[2], at[4]) "\\t" known "\\t" at[3] "\\t" file[3]
        if (told != "") print (file[3] ~ /[.]${immutableSuffix}$/ ? file[3] : line[k]) > told
      }
      if (rest == "") exit
      printf "" > rest
      if (isStirring || ENVIRON["now"] != 0) exit
      print "# " ENVIRON["id"] > rest
      for (k = 1; k <= r; k++) print resting[k] > rest
    }
  ' part=1 - part=2 "$known"
  [ -n "$told" ] || exit 0
  in_order "$told" > "$marks.told"
  rm -f "$told"
)`.trim()
