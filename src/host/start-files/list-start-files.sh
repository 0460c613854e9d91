#!/bin/sh
# Prints the kept list, then `VERSION|STAMP|PATH` for its files, for the drop-ins, and for the files that follow the parameters.
# VERSION is `same` when the list has that stamp.
set -eu
list=$1 dropIns=$2
shift 2
. start-files.sh
known= seen=
if [ -e "$list" ]; then
  known=$(cat "$list")
  while IFS='|' read -r _ _ _ _ path _; do set -- "$@" "$path"; done < "$list"
fi
printf '%s\n--\n' "$known"
for path in "$dropIns"/*.conf; do [ ! -f "$path" ] || set -- "$@" "$path"; done
for path in "$@"; do
  case $seen in *"|$path|"*) continue ;; esac
  seen="$seen|$path|"
  [ -n "$path" ] || continue
  stamp=$(stamp_of "$path")
  case $known in *"|$stamp|$path|"*) version=same ;; *) version=$(version_of "$path") ;; esac
  printf '%s\n' "$version|$stamp|$path"
done
