#!/bin/sh
# Moves the store in the home $from to $place, and lists the files of the store in $home that it does not have.
set -eu
from=$1 place=$2 home=$3 dir=$4
mkdir -p "$place/lock"
mv -T "$from/$dir" "$place/$dir"
cd "$home"
find -L "$dir" '(' -name evha-old -o -name lost+found ')' -prune -o -type f -print > "$place/own"
while IFS= read -r path; do
  # A table that both share is in place already, and mv would refuse it.
  # shellcheck disable=SC3013 # POSIX has -ef since 2024.
  if [ "$place/$path" -ef "$path" ]; then rm "$place/$path"; elif [ ! -e "$place/$path" ]; then printf '%s\n' "$path"; fi
done < "$place/own" > "$place/too-many"
