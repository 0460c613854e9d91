#!/bin/sh
# Appends the permit's drop-in to the unit file, once, and removes the drop-in.
set -eu
unit=$1 dropin=$2
. atomic-write.sh
if [ ! -e "$dropin" ]; then exit 0; fi
if ! grep -q 'AssertPathExists=|.*/raft$' "$unit"; then
  { cat "$unit"; echo; cat "$dropin"; } > "$unit.evha-new"
  chown --reference="$unit" "$unit.evha-new"
  chmod --reference="$unit" "$unit.evha-new"
  rename_synced "$unit.evha-new" "$unit"
fi
rm -f "$dropin"
rmdir "${dropin%/*}" 2>/dev/null || true
sync "${unit%/*}"
