#!/bin/sh
# Gives the DA start height to a member whose unit lacks it: $word to its command line, or $entrypoint to its container.
set -eu
unit=$1 word=$2 lines=$3 compose=$4 entrypoint=$5
. atomic-write.sh
if grep -qF -- "${lines%%
*}" "$unit"; then exit 0; fi
if [ -n "$compose" ]; then
  LINE=$entrypoint awk '/^ *- "trap / { print ENVIRON["LINE"]; next } { print }' "$compose" > "$compose.new"
  rename_synced "$compose.new" "$compose"
fi
cp -p -- "$unit" "$unit.before-da-start"
cp -p -- "$unit" "$unit.new"
WORD=$word awk '
  /^ExecStart=./ { within = 1 }
  within && !/\\$/ && !/^[ \t]*[#;]/ { $0 = $0 ENVIRON["WORD"]; within = 0 }
  { print }' "$unit" > "$unit.new"
printf '%s' "$lines" >> "$unit.new"
rename_synced "$unit.new" "$unit"
systemctl daemon-reload
