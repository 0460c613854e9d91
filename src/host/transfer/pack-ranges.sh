#!/bin/sh
# Prints ranges of a file. Pairs of offset and length follow the parameters.
# shellcheck disable=SC2031 # The functions of the libraries have their own variables of the same names.
set -eu
root=$1 user=$2 path=$3 pace=$4
shift 4
. closed-files.sh
. gently.sh
enter_for "$user" "$root"
open_for_user "$path"
if [ "$pace" = gently ]; then gently; fi
at=0
while [ $# -gt 0 ]; do
  as_user dd bs=1M iflag=skip_bytes,count_bytes,fullblock "skip=$(($1 - at))" "count=$2" status=none <&7
  at=$(($1 + $2))
  shift 2
done
