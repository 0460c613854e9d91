#!/bin/sh
# Removes a proxy that no user sends to any more. Its files follow the parameters.
set -eu
unit=$1 socket=$2
shift 2
. ask-socket.sh
cd "${socket%/*}"
# The requests that it has passed on: those under way, and all so far.
requests() { echo 'show stat -1 6 -1' | ask_socket "${socket##*/}" | grep -e '^chain,BACKEND,' -e '^heavy,BACKEND,' | cut -d , -f 5,8; }
if systemctl --quiet is-active "$unit"; then
  before=$(requests)
  sleep 5
  if [ "${before%%,*}" != 0 ] || [ "$(requests)" != "$before" ]; then
    echo 'it still gets requests, and stays: point your DNS name or load balancer at the other proxies first' >&2
    exit 1
  fi
fi
systemctl disable --quiet "$unit"
systemctl stop "$unit"
rm -f -- "$socket" "$socket.run" "$socket.floor" "$@"
systemctl daemon-reload
