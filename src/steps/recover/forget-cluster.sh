#!/bin/sh
# Moves what earlier runs have left in $evha to $keep, so that none of them continues and a migration can begin.
set -eu
evha=$1 keep=$2 run=$3 oldUnit=$4 oldConfig=$5
mkdir -p "$keep"
for path in "$evha/claim" "$evha/decision" "$evha/staged" "$oldUnit" "$oldConfig" "$evha"/runs/*; do
  if [ -e "$path" ] && [ "$path" != "$evha/runs/$run" ]; then
    rm -rf "${keep:?}/${path##*/}"
    mv "$path" "$keep/${path##*/}"
  fi
done
sync "$evha" "$keep"
