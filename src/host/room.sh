# shellcheck shell=sh
# `room DIRS` prints room and rights of each directory, and what listens. It runs one df and leaves the rest to the shell,
# because every host runs this during the downtime.
room() (
  words=$#
  # After an error ext4 refuses writes, and newer kernels still call it writable. Only a sync tells, which is too slow for every round.
  broken=
  if grep -q -s -E '[ ,](abort|emergency_ro|shutdown)[ ,]' /proc/mounts; then broken=yes; fi
  for dir in "$@"; do
    at=$dir
    while [ ! -d "$at" ]; do at=${at%/*} at=${at:-/}; done
    if [ ! -w "$at" ] || { [ -n "$broken" ] && ! sync -- "$at" 2>/dev/null; }; then echo "readonly $at"; fi
    set -- "$@" "$at"
  done
  (shift "$words"; exec df -P -B 1 -- "$@") | {
    read -r _ || :
    while [ "$words" -gt 0 ]; do
      read -r _ _ _ free _ || free=unknown
      echo "free $free $1"
      shift
      words=$((words - 1))
    done
  }
  awk '$4 == "0A" { print "listen " $2 }' /proc/net/tcp /proc/net/tcp6 2>/dev/null || :
)
