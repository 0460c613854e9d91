#!/bin/sh
# Prints ranges of a file. Pairs of offset and length follow the parameters.
set -eu
root=$1 path=$2 pace=$3
shift 3
. gently.sh
cd "$root"
exec 3< "$path"
if [ "$pace" = gently ]; then gently; fi
at=0
while [ $# -gt 0 ]; do
  dd bs=1M iflag=skip_bytes,count_bytes,fullblock "skip=$(($1 - at))" "count=$2" status=none <&3
  at=$(($1 + $2))
  shift 2
done
