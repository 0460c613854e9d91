#!/bin/sh
# Sets the decision file to $to if it holds one of the values that follow the parameters.
set -eu
file=$1 to=$2 key=$3 epoch=$4
shift 4
. atomic-write.sh
[ -d "${file%/*}" ] || mkdir -p "${file%/*}"
exec 9>"$file.lock"
flock -w 5 9
now=absent run= attempt= stood=0
if [ -e "$file" ]; then IFS=' ' read -r now run attempt stood < "$file"; fi
stands="$run $attempt"
if [ "$now $stands $stood" = "$to $key $epoch" ]; then cat "$file"; exit 0; fi
for allowed in "$to" "$@"; do
  case $allowed in
    absent) [ "$now" = absent ] || continue ;;
    other:*) [ "$now" = "${allowed#other:}" ] && [ "$stands" != "$key" ] || continue ;;
    *) [ "$now $stands" = "$allowed $key" ] && [ "$stood" -le "$epoch" ] || continue ;;
  esac
  new=$file.new ready=
  if [ -e "$file.$to" ]; then read -r ready < "$file.$to" || :; fi
  if [ "$ready" = "$to $key $epoch" ]; then new=$file.$to
  else printf '%s %s %s\n' "$to" "$key" "$epoch" > "$new"; fi
  rename_synced "$new" "$file"
  sync "${file%/*}"
  echo "$to $key $epoch"
  exit 0
done
if [ -e "$file" ]; then cat "$file"; else echo absent; fi
# lostCompare in decision.ts
exit 3
