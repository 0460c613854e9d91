#!/bin/sh
# Marks in $ledger what does not exist yet. Pairs of number and path follow the parameters.
set -eu
ledger=$1 user=$2
shift 2
. atomic-write.sh
if [ -d "$ledger" ]; then exit 0; fi
rm -rf -- "$ledger.new"
mkdir -p "$ledger.new"
if [ -n "$user" ]; then id -u "$user" >/dev/null 2>&1 || : > "$ledger.new/user"; fi
while [ "$#" -gt 0 ]; do
  if [ ! -e "$2" ]; then : > "$ledger.new/$1"; fi
  shift 2
done
rename_synced "$ledger.new" "$ledger"
