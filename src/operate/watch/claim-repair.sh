#!/bin/sh
# Counts the repairs that watchers begin, on the member's own host, so that the limit holds for all of them together.
# Prints `claimed`, `recent` or `spent`.
set -eu
evha=$1 apartSeconds=$2
. atomic-write.sh
mkdir -p "$evha"
exec 9> "$evha/watch-repairs.lock"
flock -w 10 9
now=$(date +%s)
last=0 before=0
if [ -s "$evha/watch-repairs" ]; then read -r last before < "$evha/watch-repairs"; fi
if [ "$((now - last))" -lt "$apartSeconds" ]; then echo recent; exit 0; fi
if [ "$((now - before))" -lt 86400 ]; then echo spent; exit 0; fi
write_atomic "$evha/watch-repairs" "$now $last"
sync "$evha"
echo claimed
