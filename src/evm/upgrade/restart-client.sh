#!/bin/sh
# Restarts an execution client by the command that follows the parameters, and waits until it answers or its unit gives up.
# The node is stopped first, so that the lead moves; with `start` it runs again in the end, whatever has happened.
set -eu
node=$1 afterwards=$2 unit=$3 url=$4
shift 4
. unit-control.sh
# evha may be gone meanwhile.
trap '' HUP PIPE
if [ "$afterwards" = start ]; then trap 'start_unit "$node"' EXIT; fi
systemctl stop "$node"
[ -z "$unit" ] || systemctl reset-failed "$unit" 2> /dev/null || :
"$@" || exit 0
for _ in $(seq 600); do
  if curl -q -s -g -m 1 --noproxy '*' -o /dev/null -d '{}' "$url"; then break; fi
  [ -z "$unit" ] || [ "$(systemctl show "$unit" --property=ActiveState,NRestarts | sort | xargs)" = 'ActiveState=active NRestarts=0' ] || break
  sleep 0.2
done
