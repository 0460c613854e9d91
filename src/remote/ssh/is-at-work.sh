#!/bin/sh
# Succeeds when the process group mostly runs or waits for a disk. A command that hangs only sleeps.
group=$1
busy=0
for _ in 1 2 3 4 5; do
  if LC_ALL=C grep -qszE "\) [RD] [0-9]+ $group [^)]*$" /proc/[0-9]*/stat; then busy=$((busy + 1)); fi
  sleep 0.2
done
[ "$busy" -ge 3 ]
