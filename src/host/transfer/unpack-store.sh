#!/bin/sh
# Removes the paths that follow the parameters, then unpacks stdin into a tree. With $told it prints what has changed.
# shellcheck disable=SC2031 # The functions of the libraries have their own variables of the same names.
set -eu
root=$1 dir=$2 lock=$3 owner=$4 told=$5 out=$6 marks=$7 scope=$8 since=$9
shift 9
. read-files.sh
. list-changes.sh
. store-links.sh
cd "$root"
[ -d "$lock" ] || mkdir -p "$lock"
exec 9< "$lock"
# storeIsLocked in store.ts
flock -n -E 75 9
if [ -n "$told" ]; then
  # Before anything is written, while the directories still have their times.
  if [ "$since" = - ]; then echo '= -'; else list_changes "$root" "$dir" "$out" "$marks" "$since"; fi
else linked=$(linked_dirs "$dir"); fi
if [ $# -gt 0 ]; then
  rm -f -- "$@"
  for path in "$@"; do printf '%s\t%s\n' - "$path"; done
fi
written=$(tar --format=gnu --sparse --overwrite --quoting-style=literal -xvpf -)
if [ -z "$told" ]; then
  if [ -n "$owner" ]; then
    printf '%s\n' "$dir" "$linked" | while IFS= read -r one; do
      [ -z "$one" ] || find "$one" ! -type l ! -user "$owner" -exec chown -h "$owner" {} +
    done
  fi
  exit 0
fi
# The passes before this one have seen to all other files.
if [ -n "$owner" ]; then
  printf '%s\n' "$written" | while IFS= read -r path; do printf '%s\n' "$path" "${path%/*}"; done | xargs -d '\n' -r chown -h -- "$owner"
fi
printf '%s\n' "$written" | read_files "$root" "$marks" "$scope" still
