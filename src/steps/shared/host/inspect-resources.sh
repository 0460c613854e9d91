#!/bin/sh
# Prints `key value` lines about user, key files, boot and clock, and about the directories that follow the parameters.
set -eu
user=$1 pass=$2 signer=$3
shift 3
. room.sh
room "$@"
if [ -z "$user" ] || id -u "$user" >/dev/null 2>&1; then echo 'user there'; fi
for file in "$pass" "$signer"; do
  if [ -z "$file" ] || [ ! -e "$file" ]; then continue; fi
  echo "mode $(stat -c %a "$file") $file"
  echo "owner $(stat -c %U "$file") $file"
  if [ -n "$user" ] && id -u "$user" >/dev/null 2>&1; then
    runuser -u "$user" -- test -r "$file" || echo "unreadable $file"
  fi
done
echo "boot $(systemd-id128 boot-id)"
# Where the bus or timedated does not come up, timedatectl waits for half a minute.
if command -v timedatectl >/dev/null 2>&1; then echo "ntp $(timeout 3 timedatectl show -p NTPSynchronized --value 2>/dev/null)"; fi
