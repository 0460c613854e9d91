#!/bin/sh
# Runs a command for which the kernel follows no link in the home of a container's node. A look at the store beforehand is
# not enough, because the container may swap a file for a link at any moment.
set -eu
. container-homes.sh
grep -s -q ' evha-end$' /etc/systemd/system/*.service || exec "$@"
# shellcheck disable=SC2016 # The inner shell expands these.
exec unshare --mount sh -euc '
for home in $0; do
  [ -d "$home" ] || continue
  mount --rbind "$home" "$home"
  # A host with Linux before 5.10, or with util-linux before 2.38, has only the look beforehand.
  findmnt -R -l -n -o TARGET "$home" | while IFS= read -r at; do mount -o remount,bind,nosymfollow "$at" 2> /dev/null || :; done
done
exec "$@"' "$(container_homes)" "$@"
