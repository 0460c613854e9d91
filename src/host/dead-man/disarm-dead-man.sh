#!/bin/sh
# Disarms the switch that is armed under $key, and gives the Raft permit in $permits unless that is empty. Prints `armed` or `gone`.
set -eu
dir=$1 lock=$2 armed=$3 disarmed=$4 key=$5 permits=$6
if [ ! -d "$dir" ]; then echo gone; exit 0; fi
exec 9> "$lock"
flock -w 10 9
line=
{ read -r line < "$armed"; } 2>/dev/null || true
if [ "${line% *}" != "$key" ]; then rm -f "$armed"; echo gone; exit 0; fi
mv -f "$armed" "$disarmed"
if [ -n "$permits" ]; then
  [ -d "$permits" ] || mkdir -p "$permits"
  : > "$permits/raft"
  sync "$permits/raft" "$permits"
fi
sync "$dir"
echo armed
