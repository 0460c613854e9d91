#!/bin/sh
# Puts a running container under its unit. Pairs FROM TO of secret files to copy follow the parameters.
set -eu
data=$1 place=$2 door=$3 container=$4 unit=$5
shift 5
if [ ! -L "$data" ]; then
  mv -T "$data" "$place"
  ln -s "$door" "$data"
  sync "${data%/*}" "${place%/*}"
fi
while [ "$#" -gt 1 ]; do
  install -D -m 600 "$1" "$2"
  shift 2
done
docker update --restart=no "$container" >/dev/null
systemctl daemon-reload
systemctl enable "$unit"
systemctl start "$unit"
