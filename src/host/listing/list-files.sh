# shellcheck shell=sh
. kept-list.sh
. node-facts.sh
. now.sh
. store-links.sh

# `in_order LIST` prints a list with its tables in the order of `names`, which makes the comparison quick.
in_order() {
  names "$1" 2> /dev/null | awk '
    part == 1 { if (/^# |\t|\/$/) print; else table[$0]; next }'"$path_awk"'
    path in table { print path; delete table[path] }
    END { for (path in table) print path }
  ' part=1 "$1" part=2 -
}

# The same few programs, whatever the number of files. It keeps two lists for `list_changes`. `MARKS.told` has all files.
# `MARKS.rest` has the directories in place of their tables; it is empty if the node runs or a directory has just changed.
# A store with many files that are no tables gets a third, `MARKS.walk`, in the form and order of `walked`.
list_files() (
  root=$1 dir=$2 out=$3 marks=$4 scope=$5 state=$6 keep=$7 told= rest= walk= now=0 known=/dev/null
  [ -d "$root/$dir" ] || exit 0
  cd "$root" || exit
  set -f -- -name ''
  for name in $out; do set -- "$@" -o -name "$name"; done
  set +f
  if [ -n "$marks" ] && [ -e "$marks" ]; then known=$marks; fi
  if [ -n "$keep" ]; then
    told=$marks.new rest=$marks.rest walk=$marks.walk
    [ -d "${marks%/*}" ] || mkdir -p "${marks%/*}"
  fi
  read -r boot < /proc/sys/kernel/random/boot_id
  read -r id < /proc/sys/kernel/random/uuid
  began=$(now_ms)
  if [ "$state" = running ]; then now=${began%???}; fi
  linked_dirs "$dir" > /dev/null || exit
  export LC_ALL=C boot scope id told rest walk now began
  { find -L "$dir" '(' "$@" ')' -prune -o -type f -printf "$file_format" -o -type d -printf "d$file_format" || [ "$state" = running ]; echo end; } |
  awk -F '\t' -v table="[.]$table_suffix\$" "$data_bytes_awk"'
    part == 1 && $0 == "end" { isWhole = 1; next }
    part == 1 && /^d/ {
      resting[++r] = substr($0, 2); dirs[++d] = $3; split($1, at, ":")
      # Two changes within one tick of the clock get the same time. Some file systems count whole seconds.
      if (ENVIRON["began"] / 1000 - at[2] < (at[2] ~ /[.]0*$/ ? 2 : 0.05)) isStirring = 1
      next
    }
    part == 1 && $3 !~ table { resting[++r] = $0 }
    part == 1 { line[++n] = $0; split($1, at, ":"); wanted["w" at[1] ":" at[3] ":" at[4]]; wanted["c" at[1] ":" at[2] ":" at[4]]; next }
    $1 in wanted && ($3 == boot || $3 == scope) { digest[$1] = $2 }
    BEGIN { boot = ENVIRON["boot"]; scope = ENVIRON["scope"]; told = ENVIRON["told"]; rest = ENVIRON["rest"] }
    END {
      if (!isWhole) exit 1
      print "# " ENVIRON["id"] " " ENVIRON["now"]
      if (told != "") print "# " ENVIRON["id"] > told
      for (k = 1; told != "" && k <= d; k++) print dirs[k] "/" > told
      for (k = 1; k <= n; k++) {
        split(line[k], file, "\t"); split(file[1], at, ":")
        written = "w" at[1] ":" at[3] ":" at[4]; changed = "c" at[1] ":" at[2] ":" at[4]
        known = written in digest ? digest[written] : changed in digest ? digest[changed] : "unread"
        print at[4] "\t" dataBytes(file[2], at[4]) "\t" known "\t" at[3] "\t" file[3]
        if (told != "") print (file[3] ~ table ? file[3] : line[k]) > told
      }
      if (rest == "") exit
      walk = ENVIRON["walk"]
      printf "" > walk
      # One walk costs less than asking for each of these files by name.
      if (r - d > 200 && r - d > n / 10) {
        print "# " ENVIRON["id"] > walk
        for (k = 1; k <= n; k++) {
          split(line[k], file, "\t"); split(file[1], at, ":")
          print (file[3] ~ table ? "" : at[1] ":" at[2] ":" at[4]) "\t" file[3] > walk
        }
      }
      printf "" > rest
      if (isStirring || ENVIRON["now"] != 0) exit
      print "# " ENVIRON["id"] > rest
      for (k = 1; k <= r; k++) print resting[k] > rest
    }
  ' part=1 - part=2 "$known"
  [ -n "$told" ] || exit 0
  in_order "$told" > "$marks.told"
  rm -f "$told"
)
