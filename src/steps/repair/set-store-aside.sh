#!/bin/sh
# Moves $data to the first place on its own file system, once in a run. The places follow the parameters.
set -eu
data=$1 mark=$2 user=$3 run=$4
shift 4
by= kept=
if [ -e "$mark" ]; then read -r by < "$mark" || :; fi
if [ "$by" = "$run" ]; then exit 0; fi
mkdir -p "${mark%/*}"
: > "$mark"
sync "$mark" "${mark%/*}"
# The old store lies there already, so the present one is a copy, and the next pass continues it.
for place in "$@"; do if [ -d "$place" ]; then kept=yes; fi; done
if [ -z "$kept" ]; then
  for place in "$@"; do
    if [ ! -d "$data" ]; then break; fi
    mkdir -p "${place%/*}"
    # Only a rename is done at once, and it ends at the border of a file system.
    if [ "$(stat -c %d "${place%/*}")" = "$(stat -c %d "$data")" ]; then mv -T "$data" "$place" || :; fi
  done
  for file in "$data"/*; do
    case $file in */lost+found) continue ;; esac
    if [ -e "$file" ]; then echo "$data is a disk of its own: move what is in it aside" >&2; exit 1; fi
  done
fi
mkdir -p "$data"
if [ -n "$user" ]; then chown "$user" "$data"; fi
chmod 750 "$data"
printf '%s\n' "$run" > "$mark"
sync "$mark"
