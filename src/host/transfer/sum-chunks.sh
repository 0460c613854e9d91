#!/bin/sh
# Prints `NUMBER DIGEST` for chunks of a file, on all cores. Pairs of first chunk and count follow the parameters.
set -eu
path=$1 size=$2 pace=$3
shift 3
. gently.sh
if [ "$pace" = gently ]; then gently; fi
export path size
# shellcheck disable=SC2016 # The shells that xargs starts expand the text.
echo "$@" | SHELL=/bin/sh xargs -n 2 -P "$(nproc)" sh -euc '
  dd "if=$path" iflag=nofollow,fullblock "bs=$size" "skip=$1" "count=$2" status=none |
    split -b "$size" --filter "exec b2sum -l 128" | awk -v first="$1" "{ print first + NR - 1, \$1 }"
' sh
