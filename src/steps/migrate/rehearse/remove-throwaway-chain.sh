#!/bin/sh
# Ends the units of a rehearsal and removes the paths that follow the parameters.
set -eu
unit=$1 genesis=$2 chain=$3 pass=$4 full=$5 guardUnit=$6 guardDropIn=$7 guardSpare=$8
shift 8
. end-guard.sh
if [ -e "$genesis" ] && ! grep -q "\"chain_id\": *\"$chain\"" "$genesis"; then
  echo "$genesis is of another chain" >&2
  exit 3
fi
systemctl stop "$full" 2>/dev/null || true
# A single sequencer would wait for DA at its stop.
systemctl kill --signal=SIGKILL "$unit" 2>/dev/null || true
systemctl stop "$unit" 2>/dev/null || true
end_guard "$guardUnit" "$guardDropIn" "$guardSpare"
systemctl disable "$unit" 2>/dev/null || true
rm -rf -- "$@" "${guardSpare%/*}"
remove_spare_dir "${guardSpare%/*}"
if [ -n "$pass" ] && [ -e "$pass.evha-rehearsal" ]; then rm -f -- "$pass" "$pass.evha-rehearsal"; fi
systemctl daemon-reload
systemctl reset-failed "$unit" "$full" 2>/dev/null || true
