#!/bin/sh
# Replaces $live by the file $staged, and keeps the first live file at $keep, unless $keep is empty.
set -eu
staged=$1 live=$2 keep=$3
. atomic-write.sh
. no-links.sh
if [ ! -e "$staged" ]; then exit 0; fi
resolve "${live%/*}"
mkdir -p "$real"
pin "$live"
like=$staged
if [ -e "$pinned" ]; then
  like=$pinned
  if [ -n "$keep" ] && [ ! -e "$keep" ]; then
    mkdir -p "${keep%/*}"
    open_file "$pinned"
    cp -p "$opened" "$keep.new"
    rename_synced "$keep.new" "$keep"
  fi
fi
umask 077
create_file "$pinned.evha-new"
cat "$staged" > "$opened"
if [ "$like" = "$pinned" ]; then chown --reference="$like" "$opened"; fi
chmod --reference="$like" "$opened"
rename_synced "$pinned.evha-new" "$pinned"
sync "${pinned%/*}"
rm -f "$staged"
