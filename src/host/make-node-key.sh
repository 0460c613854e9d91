#!/bin/sh
# Runs the node's `init`, which follows the parameters, in $scratch and keeps only its node key.
set -eu
key=$1 scratch=$2 made=$3 user=$4
shift 4
. link-once.sh
if [ -s "$key" ]; then exit 0; fi
rm -rf "$scratch"
mkdir -p "$scratch"
if [ -n "$user" ]; then chown "$user" "$scratch"; fi
"$@" >/dev/null
new=$key.evha-new.$$
cp -p --remove-destination "$made" "$new"
chmod 600 "$new"
link_once "$new" "$key"
rm -rf "$scratch"
