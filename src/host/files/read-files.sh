# shellcheck shell=sh
# shellcheck disable=SC2016 # awk and the shells that xargs starts expand the texts in single quotes.
. digest.sh
. file-format.sh
. node-facts.sh

# Reads one piece of the work: `full PATHS`, `holes PATH` or `part N PATH`, with tabs. Of a file that is mostly holes GNU tar
# reads only the data, and its sparse form is digested: a preallocated log of 2 GiB takes milliseconds instead of 14 s.
piece_functions=$sum_functions'
read_piece() (
  set -f
  IFS="$(printf "\t")"
  set -- $1
  kind=$1
  shift
  case $kind in
    full) sum "$@" ;;
    holes) said=$(tar --format=gnu --dereference --sparse --mtime=@0 --owner=0 --group=0 --numeric-owner --mode=0600 -cf - -- "$1" | sum)
      printf "%s\tholes\t%s\n" "${said%% *}" "$1" ;;
    part) said=$(sum_part "$2" "$1")
      printf "%s\t%s\t%s\n" "${said%% *}" "$1" "$2"
      [ -e "$2" ] ;;
  esac
)'

# Reads paths from stdin, one a line. One program reads a little; for much it uses all cores, and openssl if the host has it.
read_files() (
  root=$1 marks=$2 scope=$3 state=$4 pace=${5:-} began=0 with= tab=$(printf '\t')
  cd "$root" || exit
  scratch=$(mktemp -d /tmp/evha-read.XXXXXX)
  trap 'rm -rf -- "$scratch"' EXIT
  trap 'exit 143' HUP INT TERM
  read -r boot < /proc/sys/kernel/random/boot_id
  eval "$piece_functions"
  if [ "$pace" = gently ]; then began=$(date +%s); fi
  export LC_ALL=C scratch boot scope marks file_format with began
  xargs -d '\n' -r sh -c 'exec find -L "$@" -maxdepth 0 -type f -printf "$file_format"' sh > "$scratch/list" || [ "$state" = running ]
  # A write to a mapped page changes the file's time only if the page is clean, so these are synced before they are read.
  if [ "$pace" = gently ]; then
    cut -f 3- "$scratch/list" | grep -v -e "[.]$table_suffix\$" -e "[.]$log_suffix\$" | xargs -d '\n' -r sync -d -- || :
  fi
  parts=/dev/null
  if [ -n "$marks" ] && [ -e "$marks.parts" ]; then parts=$marks.parts; fi
  awk -F '\t' -v valueLog="[.]$log_suffix\$" -v partBytes="$part_bytes" '
    function flush() { if (count) { print "full" batch; pieces++ } batch = ""; count = bytes = 0 }
    part == 1 { if ($4 == ENVIRON["boot"] " " ENVIRON["scope"]) known[$1, $2] = $3; next }
    { split($1, at, ":"); size = at[4] + 0 }
    { data += $2 * 512 < size ? $2 * 512 : size }
    $3 ~ valueLog {
      print $3 > (ENVIRON["scratch"] "/logs")
      dir = $3; sub("/[^/]*$", "", dir); if (!(dir in logs)) print dir > (ENVIRON["scratch"] "/log-dirs"); logs[dir]
    }
    size > 1048576 && $2 * 1024 < size { print "holes\t" $3; pieces++; next }
    # largeFileBytes in read-parts.ts
    size >= 268435456 {
      # The name that `partOf` in read-parts.ts gives.
      name = $3 "." at[3] "-" at[4] ".evha-part"
      for (k = 0; k * partBytes < size; k++)
        if ((name, k) in known) print known[name, k] "\t" k "\t" $3 > (ENVIRON["scratch"] "/sums.known")
        else print "part\t" k "\t" $3
      next
    }
    # One program reads a batch of small files.
    { if (count == 64 || bytes + size > partBytes) flush(); batch = batch "\t" $3; count++; bytes += size }
    # With less to read, and fewer pieces, other programs would take longer than the reading.
    END { flush(); if (data > 16777216 || pieces > 12) print "" > (ENVIRON["scratch"] "/much") }
  ' part=1 "$parts" part=2 "$scratch/list" > "$scratch/pieces"
  if [ ! -e "$scratch/much" ]; then
    while IFS= read -r one; do read_piece "$one" || [ "$state" = running ]; done < "$scratch/pieces" > "$scratch/sums"
  else
    with=$(fastest)
    tr '\n' '\0' < "$scratch/pieces" |
      xargs -0 -r -n 1 -P "$(nproc)" sh -c "$piece_functions"'; read_piece "$1" >> "$scratch/sums.$$"' sh || [ "$state" = running ]
    cat "$scratch"/sums.* > "$scratch/sums" 2> /dev/null || :
    # The digest of a large file is that over its parts.
    awk -F '\t' 'NF == 3 && $2 != "holes" { part[$3, $2] = $1; if ($2 + 0 >= parts[$3] + 0) parts[$3] = $2 + 1 }
      END { for (path in parts) { all = ""; for (k = 0; k < parts[path]; k++) all = all part[path, k]; print all "\t" path } }
    ' "$scratch/sums" > "$scratch/large"
    while IFS="$tab" read -r all path; do
      all=$(printf %s "$all" | sha256sum)
      printf '%s\tparts\t%s\n' "${all%% *}" "$path"
    done < "$scratch/large" >> "$scratch/sums"
  fi
  logs=/dev/null
  if [ -e "$scratch/logs" ]; then logs=$scratch/logs; fi
  # Looking for a newer log reads the names of all tables, which takes longer than reading a small log once more.
  if [ -e "$scratch/log-dirs" ] && [ -e "$scratch/much" ]; then
    while IFS= read -r dir; do printf '%s\n' "$dir"/*."$log_suffix"; done < "$scratch/log-dirs" > "$logs"
  fi
  if [ -n "$marks" ] && [ ! -d "${marks%/*}" ]; then mkdir -p "${marks%/*}"; fi
  awk -F '\t' -v table="[.]$table_suffix\$" -v valueLog="[.]$log_suffix\$" "$data_bytes_awk"'
    function dirOf(path) { sub("[^/]*$", "", path); return path }
    function numberIn(path) { sub(".*/", "", path); return path + 0 }
    function isDoneWith(path) { return path ~ table || (path ~ valueLog && numberIn(path) < newest[dirOf(path)]) }
    BEGIN { marks = ENVIRON["marks"]; boot = ENVIRON["boot"]; scope = ENVIRON["scope"] }
    part == 1 { if (numberIn($0) > newest[dirOf($0)]) newest[dirOf($0)] = numberIn($0); next }
    part == 2 && NF == 3 { if ($2 == "holes" || $2 == "parts") digest[$3] = $2 ":" $1; next }
    part == 2 { digest[substr($0, 67)] = "full:" substr($0, 1, 64); next }
    !($3 in digest) { missing = 1; next }
    { split($1, at, ":"); print at[4] "\t" dataBytes($2, at[4]) "\t" digest[$3] "\t" at[3] "\t" $3 }
    marks != "" && isDoneWith($3) { print "w" at[1] ":" at[3] ":" at[4] "\t" digest[$3] "\t" boot >> marks; next }
    # A second change within one tick of the clock would get the same time.
    ENVIRON["began"] + 0 > 0 && at[2] + 2 > ENVIRON["began"] + 0 { next }
    marks != "" { print "c" at[1] ":" at[2] ":" at[4] "\t" digest[$3] "\t" scope >> marks }
    END { if (missing) exit 3 }
  ' part=1 "$logs" part=2 "$scratch/sums" part=3 "$scratch/list" || [ "$state" = running ]
)
