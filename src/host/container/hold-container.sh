#!/bin/sh
# Puts a running container under its unit. Pairs of a secret file in it and its place on the host follow.
set -eu
data=$1 place=$2 door=$3 container=$4 unit=$5 reach=$6
shift 6
if [ ! -L "$data" ]; then
  mv -T "$data" "$place"
  ln -s "$door" "$data"
  sync "${data%/*}" "${place%/*}"
fi
while [ "$#" -gt 1 ]; do
  mkdir -p "${2%/*}"
  # Read inside, so that a link leads to no file of the host.
  (umask 077 && docker exec "$container" cat -- "$1" > "$2")
  sync -- "$2" "${2%/*}"
  shift 2
done
docker update --restart=no "$container" >/dev/null
systemctl daemon-reload
for socket in "$reach"*.socket; do [ ! -e "$socket" ] || systemctl enable --now "${socket##*/}"; done
systemctl enable "$unit"
# From here on only the unit starts the sequencer, also after a power cut.
sync -f "${reach%/*}"
systemctl start "$unit"
