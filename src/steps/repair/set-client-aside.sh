#!/bin/sh
# Moves an execution client's data to $old and starts the client with only the files $own.
set -eu
dir=$1 unit=$2 old=$3 hold=$4 own=$5 node=$6 follower=$7
. refuse-beside.sh
. unit-control.sh
. client-data.sh
. client-signal.sh
moving=$old.moving
beside "$node"
beside "$follower"
if [ -d "$old" ] && [ ! -e "$moving" ]; then start_unit "$unit"; exit 0; fi
mkdir -p "$old" "${hold%/*}"
: > "$moving"
hold_client "$moving" "$hold"
cd "$dir"
signal_if_slow "$(open_in . | cut -d ' ' -f 1)" end_unit "$unit" || kill_unit "$unit"
why=$(open_in .)
if [ -n "$why" ]; then
  if [ -z "$(ls -A "$old")" ]; then rmdir -- "$old"; release_client "$moving" "$hold"; start_unit "$unit"; fi
  echo "the data of $unit is open in the process $why" >&2
  exit 1
fi
device=$(stat -c %d .)
for name in * .[!.]*; do
  case $name in evha-old|.evha|lost+found) continue ;; esac
  if [ ! -e "$name" ] || [ -e "$old/$name" ]; then continue; fi
  if [ "$(stat -c %d "$name")" != "$device" ]; then echo "$dir/$name is a disk of its own: move what is in it aside" >&2; exit 1; fi
  mv -T -- "$name" "$old/$name"
done
set -f -- -name ''
for name in $own; do set -- "$@" -o -name "$name"; done
set +f
(cd "$old" && find . '(' "$@" ')' -prune -exec cp -a --parents -t "$dir" -- {} +)
sync -f "$old"
release_client "$moving" "$hold"
start_unit "$unit"
