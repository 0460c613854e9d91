# shellcheck shell=sh
# Prints the path without links. A link into a volume that is not mounted leads nowhere, so `readlink -f` would fail.
far_end() (
  end='' rest=$1 links=0
  while [ -n "$rest" ]; do
    part=${rest%%/*}
    rest=${rest#"$part"} rest=${rest#/}
    case $part in '' | .) continue ;; ..) end=${end%/*}; continue ;; esac
    if [ ! -L "$end/$part" ] || [ "$links" -ge 40 ]; then end=$end/$part; continue; fi
    rest=$(readlink -- "$end/$part")/$rest links=$((links + 1))
    case $rest in /*) end= ;; esac
  done
  printf '%s\n' "$end"
)
# `planned_mounts TABLE UNITS` prints each mount point of the table and of the enabled mount units, a tab, and its file.
planned_mounts() {
  if [ -e "$1" ]; then awk '$1 !~ /^#/ && $2 ~ /^\/./ { gsub(/\\040/, " ", $2); print $2 "\t" FILENAME }' "$1"; fi
  for enabled in "$2"/*.wants/*.*mount "$2"/*.requires/*.*mount; do
    [ ! -f "$enabled" ] || awk 'sub(/^[ \t]*Where[ \t]*=[ \t]*/, "") { sub(/[ \t]+$/, ""); print $0 "\t" FILENAME }' "$enabled"
  done
}
# `missing_mounts TABLE MOUNTED UNITS DIR...` prints `unmounted` and those of these lines whose volume is not in MOUNTED
# and holds one of the directories, a part of it, or what a link in it leads to.
missing_mounts() (
  planned=$(planned_mounts "$1" "$3") mounted=$2
  shift 3
  [ -n "$planned" ] || exit 0
  {
    for one in "$@"; do
      printf '%s\n' "$one"
      [ ! -d "$one" ] || find "$one/" -type l 2> /dev/null || :
    done | while IFS= read -r one; do printf 'dir\t%s\n' "$(far_end "$one")"; done
    printf '%s\n' "$planned" | while IFS=$(printf '\t') read -r one file; do printf 'at\t%s\t%s\n' "$(far_end "$one")" "$file"; done
  } | awk -v mounted="$mounted" '
    BEGIN {
      while ((got = (getline < mounted)) > 0) { gsub(/\\040/, " ", $2); there[$2] = 1 }
      if (got < 0) { print "evha could not measure which volumes are mounted: cannot read " mounted > "/dev/stderr"; exit 1 }
      FS = "\t"
    }
    $1 == "dir" { dirs[$2 "/"] = 1; next }
    $2 == "" || $2 in there { next }
    { for (dir in dirs) if (index(dir, $2 "/") == 1 || index($2 "/", dir) == 1) { print "unmounted " $2 "\t" $3; there[$2] = 1; next } }'
)
