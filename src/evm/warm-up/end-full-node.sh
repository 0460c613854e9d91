#!/bin/sh
# Removes the permit of a full node, ends it, and prints the state of its unit.
set -eu
unit=$1 permit=$2 how=$3 binary=$4 member=$5 home=$6 state=$7
. unit-control.sh
. program-bytes.sh
rm -f "$permit"
if [ "$how" = kill ]; then kill_unit "$unit" 2>/dev/null || true; fi
end_unit "$unit" || true
# A container is Docker's child, and outlives a unit that was killed.
if [ -e "$binary" ] && launches "$binary"; then
  running=$(docker ps --no-trunc --filter "name=^/?$member-[0-9]+$" --format '{{.Names}} {{.Command}}')
  for name in $(printf '%s\n' "$running" | grep -F -- "$home" | cut -d ' ' -f 1); do
    docker kill "$name" >/dev/null || [ -z "$(docker ps --quiet --filter "name=^/?$name$")" ]
  done
fi
systemctl show "$unit" "$state"
