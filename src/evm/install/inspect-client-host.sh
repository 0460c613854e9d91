#!/bin/sh
# Prints what a host has of an execution client, as labelled lines: evha's $mark, the node's $secret, listening ports,
# Docker, and the room for $data.
set -eu
mark=$1 secret=$2 data=$3
[ ! -e "$mark" ] || cat -- "$mark"
[ ! -e "$secret" ] || echo 'secret yes'
cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk '$4 == "0A" { sub(/.*:/, "", $2); print "port " $2 }'
if timeout 10 docker info >/dev/null 2>&1; then echo 'docker yes'; fi
while [ ! -d "$data/" ]; do data=${data%/*}; done
echo "kib $(df -P -k "$data/" | awk 'NR == 2 { print $4 }')"
