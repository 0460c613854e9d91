#!/bin/sh
# Checks the stamp, gives the Raft permit, starts the unit and prints the host's time. An empty parameter skips its part.
set -eu
unit=$1 permits=$2 lasting=$3 file=$4 stamp=$5 beside=$6
. refuse-beside.sh
. unit-control.sh
. now.sh
if [ -n "$beside" ]; then beside "$beside"; fi
if [ -n "$stamp" ]; then
  stands=
  if [ -e "$file" ]; then read -r stands < "$file" || :; fi
  # otherStamp in start-member.ts
  [ "$stands" = "$stamp" ] || exit 65
fi
if [ -n "$permits" ]; then
  [ -d "$permits" ] || mkdir -p "$permits"
  : > "$permits/raft"
  # What a reboot shall take needs no disk.
  [ "$lasting" = volatile ] || sync "$permits/raft" "$permits"
fi
start_unit "$unit"
now_ms
