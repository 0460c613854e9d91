#!/bin/sh
# Adds a line for the run's key to the login's authorized_keys. Prints the login and the port of its sshd.
set -eu
dir=$1 pattern=$2 key=$3 from=$4 forced=$5 seconds=$6
. authorized-keys.sh
# noWay.noKeyFile in run-key.ts
if ! find_file; then echo "there is no $home/.ssh/authorized_keys" >&2; exit 66; fi
# noWay.noKeyFile in run-key.ts
if [ "$(stat -c %h -- "$file")" != 1 ]; then echo "$file has a second name" >&2; exit 66; fi
expires=$(date -d "+$seconds seconds" +%Y%m%d%H%M%S)
rm -rf -- "$dir"
( umask 022; mkdir -p "${dir%/*}" )
mkdir -m 700 "$dir"
chown "$user" "$dir"
alone
edit "$pattern" "restrict,expiry-time=\"$expires\",from=\"$from\",command=\"$forced\" $key"
# shellcheck disable=SC2086 # The fourth word is the port.
set -- ${SSH_CONNECTION:-}
echo "$user ${4:-}"
