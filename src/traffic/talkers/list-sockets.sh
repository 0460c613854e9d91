#!/bin/sh
# Prints the sockets of a unit's node; nothing when it does not run. For a container with its own network also:
#   container | published PORT/tcp -> ADDRESS:PORT
set -eu
unit=$1 binary=$2
pid=$(systemctl show "$unit" --property=MainPID | sed -n 's/^MainPID=//p')
[ "${pid:-0}" != 0 ] || exit 0

# hold-process.sh: the main process only waits for the node.
held=$(tr '\0' '\n' < "/proc/$pid/cmdline" | sed -n 's/^--pid=//p')
pid=${held:-$pid}

# The node in a container is Docker's child, not the unit's. Its launcher knows the container's name.
if [ "$(head -c 64 -- "$binary" 2>/dev/null | tr -d '\0' | sed -n 2p)" = '# evha: a node in a container' ]; then
  here=$(dirname -- "$(readlink -f -- "$binary")") container=
  if [ -e "$here/held" ]; then
    { read -r project; read -r service; } < "$here/held"
    container=$(docker ps --quiet --filter "label=com.docker.compose.project=$project" \
      --filter "label=com.docker.compose.service=$service" | head -n 1)
  fi
  member=$(basename -- "$here")-member
  [ -n "$container" ] || container=$(docker ps --quiet --filter "name=^/?$member-single$")
  [ -n "$container" ] || container=$member
  pid=$(docker inspect --format '{{.State.Pid}}' "$container")
  [ "$pid" != 0 ] || exit 0
  if [ "$(readlink "/proc/$pid/ns/net")" != "$(readlink /proc/self/ns/net)" ]; then
    echo container
    docker port "$container" | sed 's/^/published /'
    # The launcher passes these ports of the host on.
    { sed -n '5h; 6{H; x; s/\n/ /p}' "$here/held"; cat "$here/forwards"; } 2>/dev/null |
      while read -r outer inner; do echo "published ${inner##*:}/tcp -> $outer"; done
  fi
fi

. sockets-of.sh
