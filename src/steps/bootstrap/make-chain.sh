#!/bin/sh
# Runs the node's `init`, which follows the parameters, in $made, gives the genesis the DA height $start, and links $files into $config.
set -eu
made=$1 config=$2 lock=$3 user=$4 files=$5 genesis=$6 start=$7
shift 7
exec 9> "$lock"
flock -w 50 9
if [ ! -e "$config/$genesis" ]; then
  if [ ! -e "$made/whole" ]; then
    rm -rf -- "$made"
    mkdir -p "$made"
    if [ -n "$user" ]; then chown "$user" "$made"; fi
    "$@" >/dev/null
    sed -i "s/\("'"da_start_height": *'"\)0/\1$start/" "$made/config/$genesis"
    for file in $files; do sync "$made/config/$file"; done
    : > "$made/whole"
    sync "$made/whole" "$made"
  fi
  for file in $files; do
    if [ ! -e "$config/$file" ]; then ln "$made/config/$file" "$config/$file"; fi
    sync "$config"
  done
fi
rm -rf -- "$made"
