#!/bin/sh
# Removes the line that ends in $pattern from the login's authorized_keys, and the directory of the inlet.
set -eu
dir=$1 pattern=$2
. authorized-keys.sh
rm -rf -- "$dir"
rmdir "${dir%/*}" 2> /dev/null || :
if ! find_file; then exit 0; fi
alone
ours() { grep -aq " $pattern\( nl\)\{0,1\}\$" "$file"; }
if ours; then
  edit "$pattern" ''
  if ours; then echo "$file still has the line of this run" >&2; exit 1; fi
fi
