#!/bin/sh
# Removes evha's files from a peer and restores those in $keep.
set -eu
keep=$1 dropin=$2 data=$3 genesis=$4 unit=$5 config=$6
. restore-file.sh
. store-links.sh
if [ ! -e "$dropin" ]; then exit 0; fi
# The operator's links and mounts stay, without the copy. A link that root must not follow keeps what lies behind it.
if [ -e "$data" ]; then
  { echo "$data"; linked_dirs "$data" || :; } | while IFS= read -r one; do
    find "$one" -name lost+found -prune -o ! -type d ! -type l -exec rm -f -- {} +
    find "$one" -depth -mindepth 1 -type d ! -name lost+found -exec rmdir -- {} + 2>/dev/null || :
  done
  rmdir -- "$data" 2>/dev/null || :
fi
if [ -d "$keep/${data##*/}" ] && [ ! -e "$data" ]; then
  mkdir -m "$(stat -c %a "$keep/${data##*/}")" "$data"
  chown -h --reference="$keep/${data##*/}" "$data"
fi
for path in "$unit" "$config"; do restore_file "$keep" "$path" || rm -f -- "$path"; done
restore_file "$keep" "$genesis" || :
rm -f -- "$dropin"
at=${dropin%/*}
if [ ! -d "$keep/${at##*/}" ]; then rmdir -- "$at" 2>/dev/null || :; fi
sync "${at%/*}"
