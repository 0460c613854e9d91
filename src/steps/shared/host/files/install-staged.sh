#!/bin/sh
# Replaces $live by the file $staged, and keeps the first live file at $keep, unless $keep is empty.
set -eu
staged=$1 live=$2 keep=$3
. atomic-write.sh
if [ ! -e "$staged" ]; then exit 0; fi
if [ -n "$keep" ] && [ -e "$live" ] && [ ! -e "$keep" ]; then
  mkdir -p "${keep%/*}"
  cp -p "$live" "$keep.new"
  rename_synced "$keep.new" "$keep"
fi
mkdir -p "${live%/*}"
cp --remove-destination "$staged" "$live.evha-new"
if [ -e "$live" ]; then chown --reference="$live" "$live.evha-new"; chmod --reference="$live" "$live.evha-new"; fi
rename_synced "$live.evha-new" "$live"
sync "${live%/*}"
rm -f "$staged"
