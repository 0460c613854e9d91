#!/bin/sh
# Removes evha's files from a peer and restores those in $keep.
set -eu
keep=$1 dropin=$2 data=$3 genesis=$4 unit=$5 config=$6
. restore-file.sh
if [ ! -e "$dropin" ]; then exit 0; fi
rm -rf -- "$data"
if [ -d "$keep/${data##*/}" ]; then
  mkdir "$data"
  chown --reference="$keep/${data##*/}" "$data"
  chmod --reference="$keep/${data##*/}" "$data"
fi
for path in "$unit" "$config"; do restore_file "$keep" "$path" || rm -f -- "$path"; done
restore_file "$keep" "$genesis" || :
rm -f -- "$dropin"
at=${dropin%/*}
if [ ! -d "$keep/${at##*/}" ]; then rmdir -- "$at" 2>/dev/null || :; fi
sync "${at%/*}"
