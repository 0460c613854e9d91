#!/bin/sh
# Runs the command that follows the parameters under the switch's lock, if the switch is armed under $key.
set -eu
armed=$1 lock=$2 key=$3
shift 3
line=
if [ -e "$armed" ]; then
  exec 9> "$lock"
  flock -w 10 9
  { read -r line < "$armed"; } 2>/dev/null || true
fi
if [ "${line% *}" != "$key" ]; then
  echo 'its dead-man has gone back by itself: evha was not heard in time' >&2
  # deadManWasFirst in commands.ts
  exit 68
fi
"$@"
