#!/bin/sh
# Sends one line of JSON-RPC to the IPC socket of a running client, in its container too, and prints the answer.
set -eu
pid=$1 path=$2 request=$3
. ask-socket.sh
case $path in /*) path=/proc/$pid/root$path ;; *) path=/proc/$pid/cwd/$path ;; esac
# The descriptor also keeps the path below the limit for sockets.
exec 3< "${path%/*}/."
socket=/proc/self/fd/3/${path##*/}
if [ "$(LC_ALL=C stat -c '%F %u' "$socket")" != "socket $(awk '$1 == "Uid:" { print $3 }' "/proc/$pid/status")" ]; then
  echo "$path is no socket of the client's user" >&2
  exit 1
fi
printf '%s\n' "$request" | ask_socket "$socket" line
