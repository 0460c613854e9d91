#!/bin/sh
# Removes the execution client that the run $run has installed, and its data unless that directory was there before.
set -eu
mark=$1 run=$2 units=$3
. unit-control.sh
noted() { sed -n "s/^$1 //p" "$mark"; }
[ -e "$mark" ] && [ "$(noted run)" = "$run" ] || exit 0
unit=$(noted unit) made=$(noted made)
if [ -e "$units/$unit" ]; then
  systemctl disable --quiet "$unit"
  end_unit "$unit"
  rm -f -- "$units/$unit"
  systemctl daemon-reload
fi
[ -z "$made" ] || rm -rf -- "$made"
rm -f -- "$(noted jwt)"
# The mark goes last, so that a second try finds the rest.
find "${mark%/*}" -mindepth 1 -maxdepth 1 ! -name "${mark##*/}" -exec rm -rf -- {} +
rm -f -- "$mark"
rmdir -- "${mark%/*}"
