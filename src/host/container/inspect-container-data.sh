#!/bin/sh
# Prints missing tools, the first place after the parameters to which $data can be renamed, busy ports and the config.
set -eu
data=$1 config=$2 genesis=$3
shift 3
for tool in nsenter ip cmp systemd-socket-activate; do command -v "$tool" >/dev/null || echo "missing $tool"; done
docker compose version >/dev/null 2>&1 || docker-compose version >/dev/null 2>&1 || echo 'missing docker-compose'
for place; do
  above=${place%/*}
  [ ! -e "$place" ] && [ -d "$above" ] || continue
  # A bind mount of the same disk is another file system for a rename.
  if ln "$genesis" "$above/.evha-try" 2>/dev/null; then
    rm -f "$above/.evha-try"
    echo "place $place"
    break
  fi
done
if [ -L "$data" ]; then echo 'held yes'; fi
# Of a socket that listens the state is 0A.
echo "busy $(awk '$4 == "0A" { sub(/.*:/, "", $2); print $2 }' /proc/net/tcp /proc/net/tcp6 2>/dev/null | sort -u | tr '\n' ' ')"
echo "config $(base64 -w 0 < "$config")"
