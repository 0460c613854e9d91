#!/bin/sh
# Ends and removes the units whose files follow the parameter, then removes their home.
set -eu
home=$1
shift
. unit-control.sh
for file in "$@"; do
  unit=${file##*/}
  end_unit "$unit" || { echo "$unit does not stop" >&2; exit 1; }
  rm -f -- "$file"
done
rm -rf -- "$home"
