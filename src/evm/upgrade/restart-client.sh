#!/bin/sh
# Restarts an execution client by the command that follows the parameters. Then it waits up to $seconds for an answer,
# as long as the client's process lives: a new build may convert its database first.
# The node is stopped first, so that the lead moves; with `start` it runs again in the end, whatever has happened.
set -eu
node=$1 afterwards=$2 unit=$3 container=$4 url=$5 seconds=$6 stop=$7 held=$8
shift 8
. unit-control.sh
. client-lives.sh
. client-signal.sh
. keep-address.sh
# evha may be gone meanwhile.
trap '' HUP PIPE
atRisk=$(container_at_risk "$held" "$container" || :)
trap 'free_address "$atRisk"; [ "$afterwards" != start ] || start_unit "$node"' EXIT
[ -z "$node" ] || systemctl stop "$node"
[ -z "$atRisk" ] || keep_address "$atRisk" $((seconds + stop)) || :
[ -z "$container" ] || stop_behind_shell "$container" "$stop" || :
[ -z "$unit" ] || systemctl reset-failed "$unit" 2> /dev/null || :
if "$@"; then
  began=$(date +%s)
  while :; do
    if curl -q -s -g -m 1 --noproxy '*' -o /dev/null -d '{}' --url "$url"; then exit 0; fi
    waited=$(($(date +%s) - began))
    if [ "$waited" -ge "$seconds" ] || ! client_lives "$unit" "$container"; then break; fi
    if [ "$waited" -lt 10 ]; then sleep 0.2; else sleep 1; fi
  done
fi
# clientIsSilent in restart-client.ts
exit 68
