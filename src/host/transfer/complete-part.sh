#!/bin/sh
# Gives a copy that has grown in parts its size, mode, owner, time and name.
set -eu
root=$1 lock=$2 part=$3 path=$4 size=$5 mode=$6 owner=$7 touched=$8
. no-links.sh
cd "$root"
exec 9< "$lock"
# storeIsLocked in store.ts
flock -n -E 75 9
pin "$root/$part"
open_file "$pinned"
truncate -s "$size" -- "$opened"
chmod "$mode" -- "$opened"
if [ -n "$owner" ]; then chown "$owner" -- "$opened"; fi
touch -d "@$touched" -- "$opened"
mv -fT -- "$pinned" "${pinned%/*}/${path##*/}"
