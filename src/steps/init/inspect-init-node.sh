#!/bin/sh
# Prints size and databases of a node's data, its binary and its passphrase file as labelled lines. $mark is a file that
# every database has.
set -eu
data=$1 binary=$2 pass=$3 mark=$4
. program-bytes.sh
. one-line.sh
size() { du -s -L --block-size=1 "$data" 2>&1; }
if [ -d "$data" ]; then
  # du fails when the node removes a file meanwhile, so it gets a second try.
  if said=$(size) || said=$(size); then echo "bytes ${said%%[!0-9]*}"; else echo "unsized $said" | head -n 1; fi
  for dir in "$data"/*/; do if [ -e "$dir$mark" ]; then dir=${dir%/}; one_line "database ${dir##*/}"; fi; done
fi
if [ -x "$binary" ]; then echo "binary $(program_digest "$binary")"; fi
if [ -n "$pass" ] && [ -s "$pass" ]; then echo 'passphrase there'; fi
