#!/bin/sh
# Prints `key value` lines about user, key files, boot and clock, and about the directories that follow the parameters.
set -eu
user=$1 pass=$2 signer=$3 config=$4
shift 4
. boot-id.sh
. room.sh
. no-links.sh
room "$@"
# Prints why root must not follow the path, and fails then.
followed() { why=$(resolve "$1" 2>&1) || { echo "bad-link $why"; return 1; }; }
for file in "$config" "${config%/*}"/*.json "$@"; do followed "$file" || :; done
if [ -z "$user" ] || id -u "$user" >/dev/null 2>&1; then echo 'user there'; fi
for file in "$pass" "$signer"; do
  if [ -z "$file" ] || [ ! -e "$file" ] || ! followed "$file"; then continue; fi
  echo "mode $(stat -L -c %a "$file") $file"
  echo "owner $(stat -L -c %U "$file") $file"
  if [ -n "$user" ] && id -u "$user" >/dev/null 2>&1; then
    # test says nothing, so any output is of runuser.
    if ! why=$(runuser -u "$user" -- test -r "$file" 2>&1); then
      if [ -z "$why" ]; then echo "unreadable $file"; else echo "untried $why" | head -n 1; fi
    fi
  fi
done
echo "boot $(boot_id)"
# Where the bus or timedated does not come up, timedatectl waits for half a minute. A busy host needs seconds to start timedated.
if command -v timedatectl >/dev/null 2>&1; then echo "ntp $(timeout 10 timedatectl show -p NTPSynchronized --value 2>/dev/null)"; fi
