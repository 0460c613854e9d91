#!/bin/sh
# For each file, start (as `tail -c` takes it) and length, prints the file's size and those bytes in base64, as one line.
# The line is `-` for a file that is missing or a link.
set -eu
dir=$1
shift
while [ $# -gt 0 ]; do
  if [ -f "$dir/$1" ] && [ ! -L "$dir/$1" ]; then
    size=$(stat -c %s "$dir/$1")
    printf '%s ' "$size"
    tail -c "$2" "$dir/$1" | head -c "$3" | base64 -w 0
    echo
  else
    echo -
  fi
  shift 3
done
