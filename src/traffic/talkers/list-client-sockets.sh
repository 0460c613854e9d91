#!/bin/sh
# Prints the sockets of the execution client that answers on a port of this host, and `p2p PORT` if its command line names one.
set -eu
port=$1
hex=$(printf ':%04X' "$port")
inode=$(cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk -v hex="$hex" '$4 == "0A" && substr($2, length($2) - 4) == hex && !seen++ { print $10 }')
[ -n "$inode" ] || exit 0
pid=$(find /proc/[0-9]*/fd -maxdepth 1 -lname "socket:?$inode?" 2>/dev/null | head -n 1 | cut -d / -f 3)
[ -n "$pid" ] || exit 0
case $(cat "/proc/$pid/comm") in
  docker*)
    container=$(docker ps --quiet --filter "publish=$port" | head -n 1)
    pid=$(docker inspect --format '{{.State.Pid}}' "$container")
    ;;
esac
tr '\0' ' ' < "/proc/$pid/cmdline" | sed -n 's/.* --port[ =]\([0-9]*\).*/p2p \1\n/p'
. sockets-of.sh
