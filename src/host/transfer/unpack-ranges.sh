#!/bin/sh
# Writes stdin into ranges of a growing copy. Pairs of offset and length follow the parameters.
set -eu
root=$1 lock=$2 part=$3 to=$4
shift 4
cd "$root"
[ -d "$lock" ] || mkdir -p "$lock"
exec 9< "$lock"
# storeIsLocked in store.ts
flock -n -E 75 9
mkdir -p -- "$(dirname -- "$part")"
[ ! -L "$part" ] || rm -- "$part"
# What is there beyond that came to this host alone.
truncate -s "$1" -- "$part"
end=0
while [ $# -gt 0 ]; do
  dd "of=$part" bs=1M iflag=count_bytes,fullblock oflag=seek_bytes conv=notrunc "seek=$1" "count=$2" status=none
  end=$(($1 + $2))
  shift 2
done
if [ "$(stat -c %s -- "$part")" != "$end" ]; then echo "the stream of ${part##*/} ended early" >&2; exit 1; fi
truncate -s "$to" -- "$part"
