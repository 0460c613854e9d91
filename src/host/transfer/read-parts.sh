#!/bin/sh
# Notes the digests of the parts $first to $last of a large file, on all cores.
set -eu
root=$1 file=$2 name=$3 sums=$4 scope=$5 pace=$6 first=$7 last=$8 which=$9
. gently.sh
. digest.sh
cd "$root"
# As in read-files.sh: only after a sync does each write change the time.
if [ "$pace" = gently ]; then gently; sync -d -- "$file"; fi
[ -d "${sums%/*}" ] || mkdir -p "${sums%/*}"
read -r boot < /proc/sys/kernel/random/boot_id
with=$(fastest)
within="$boot $scope" known=/dev/null
export file name sums within with
if [ "$which" = missing ] && [ -e "$sums" ]; then known=$sums; fi
# shellcheck disable=SC2016 # The shells that xargs starts expand the text.
seq "$first" "$last" | awk -F '\t' '
  part == 1 { if ($1 == ENVIRON["name"] && $4 == ENVIRON["within"]) known[$2]; next }
  !($1 in known)
' part=1 "$known" part=2 - | xargs -r -n 1 -P "$(nproc)" sh -euc "$sum_functions"'
  said=$(sum_part "$file" "$1")
  [ -e "$file" ]
  printf "%s\t%s\t%s\t%s\n" "$name" "$1" "${said%% *}" "$within" >> "$sums"
' sh
