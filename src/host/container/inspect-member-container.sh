#!/bin/sh
# Prints a member's lost containers, what its container may write, and its launcher's digest.
set -eu
member=$1 launcher=$2 compose=$3 unconfined=$4
# A launcher's client has the name of its container among its words.
held=$(cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\0' '\n' | grep -a -A 1 -x -e --name || :)
for name in $(docker ps --filter "name=^/?$member-([0-9]+|trial|single)$" --format '{{.Names}}'); do
  printf '%s\n' "$held" | grep -q -x -F "$name" || echo "lost $name"
done
docker inspect --format '{{range .Mounts}}{{if .RW}}{{printf "writes %s\n" .Source}}{{end}}{{end}}' "$member" 2>/dev/null || :
echo "launcher $(sha256sum < "$launcher" | cut -d ' ' -f 1)"
if grep -q -x -F -e "$unconfined" "$compose"; then echo 'unconfined yes'; fi
