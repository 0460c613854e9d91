#!/bin/sh
# Writes stdin into ranges of a growing copy. Pairs of offset and length follow the parameters.
set -eu
root=$1 dir=$2 lock=$3 owner=$4 part=$5 to=$6
shift 6
. as-user.sh
enter_for "$owner" "$root"
give_dir "$dir"
lock_tree "$lock"
as_user mkdir -p -- "$(dirname -- "$part")"
[ ! -L "$part" ] || as_user rm -- "$part"
# What is there beyond that came to this host alone.
as_user truncate -s "$1" -- "$part"
end=0
while [ $# -gt 0 ]; do
  as_user dd "of=$part" bs=1M iflag=count_bytes,fullblock oflag=seek_bytes conv=notrunc "seek=$1" "count=$2" status=none
  end=$(($1 + $2))
  shift 2
done
if [ "$(stat -c %s -- "$part")" != "$end" ]; then echo "the stream of ${part##*/} ended early" >&2; exit 1; fi
as_user truncate -s "$to" -- "$part"
