#!/bin/sh
# Prints what a host has of the chain's route: the lines `bind` and `server` of its proxy, `noted` for each proxy elsewhere,
# the lines of the guard's `admitted`, and for each forwarder `forwarder UNIT`, `admits` with its rule's values, and
# `listens UNIT ADDRESS:PORT TARGET-PORT RULE`. A unit that is stopped and disabled counts as removed.
set -eu
units=$1 chain=$2 config=$3 noted=$4 admitted=$5
is_on() {
  [ -e "$1" ] && systemctl show "${1##*/}" --property=ActiveState,UnitFileState | grep -q -e '^ActiveState=active' -e '^UnitFileState=enabled'
}
for file in "$units/evha-forward-$chain-"[0-9]*.socket; do
  # The name of another chain may begin with this one's.
  if [ ! -e "$file" ] || ! grep -q -F "proxies of $chain reach" "$file"; then continue; fi
  listen=$(sed -n 's/^ListenStream=//p' "$file") program=${file%.socket}-rule.sh rule=idle
  [ ! -e "$program" ] || sed -n 's/^set -- "[$]1" /admits /p' "$program"
  if is_on "$file"; then echo "forwarder ${file##*/}"; elif ! is_on "${file%.socket}.service"; then continue; fi
  # Only root can list the kernel's rules.
  if [ -n "$(ss -Hltn "src $listen")" ] && [ "$(id -u)" = 0 ]; then rule=$(bash "$program" show 2> /dev/null) || rule=''; fi
  echo "listens ${file##*/} $listen $(sed -n 's/^Description=.* //p' "$file") $rule"
done
if is_on "$units/evha-proxy-$chain.service" && [ -e "$config" ]; then sed -n -E 's/^  (bind|server) /\1 /p' "$config"; fi
for file in "$noted"/*; do
  if [ -f "$file" ]; then echo "noted $(cat "$file")"; fi
done
if [ -e "$admitted" ]; then
  while read -r line; do echo "admitted $line"; done < "$admitted"
fi
