#!/bin/sh
# Prints what a host has of the chain's route: `forwarder UNIT`, the lines `bind` and `server` of its proxy, `noted` for each
# proxy elsewhere, and the lines of `admitted`. A unit that is stopped and disabled counts as removed.
set -eu
units=$1 chain=$2 config=$3 noted=$4 admitted=$5
is_on() {
  [ -e "$1" ] && systemctl show "${1##*/}" --property=ActiveState,UnitFileState | grep -q -e '^ActiveState=active' -e '^UnitFileState=enabled'
}
for file in "$units/evha-forward-$chain-"[0-9]*.socket; do
  # The name of another chain may begin with this one's.
  if is_on "$file" && grep -q -F "proxies of $chain reach" "$file"; then echo "forwarder ${file##*/}"; fi
done
if is_on "$units/evha-proxy-$chain.service" && [ -e "$config" ]; then sed -n -E 's/^  (bind|server) /\1 /p' "$config"; fi
for file in "$noted"/*; do
  if [ -f "$file" ]; then echo "noted $(cat "$file")"; fi
done
if [ -e "$admitted" ]; then
  while read -r line; do echo "admitted $line"; done < "$admitted"
fi
