#!/bin/sh
# Looks $looks times, and each time prints `ADDRESS COUNT` for each address that is connected to $port or tries to.
set -eu
port=$1 looks=$2
for _ in $(seq "$looks"); do
  ss -Htn state established state syn-recv state fin-wait-2 "sport = :$port" |
    awk '{ sub(/]?:[0-9]+$/, "", $NF); sub(/^\[/, "", $NF); count[$NF]++ } END { for (peer in count) print peer, count[peer] }'
  sleep 0.2
done
