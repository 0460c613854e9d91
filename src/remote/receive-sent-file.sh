#!/bin/sh
# Writes stdin to $path; $owner may be empty. The file gets its name only when its content is complete, checked and on the disk,
# so an interrupted stream never replaces anything. Exit 65 when the received bytes differ from the sent ones.
set -eu
path=$1 temporary=$2 dir=$3 digest=$4 mode=$5 owner=$6
. atomic-write.sh
umask 077
trap 'rm -f -- "$temporary"' EXIT
trap 'exit 143' HUP INT TERM
cat >"$temporary"
got=$(sha256sum <"$temporary")
if [ "${got%% *}" != "$digest" ]; then
  echo "what arrived for $path is not what was sent (sha256 ${got%% *}, not $digest)" >&2
  exit 65
fi
if [ -n "$owner" ]; then chown -- "$owner" "$temporary"; fi
chmod -- "$mode" "$temporary"
rename_synced "$temporary" "$path"
sync -- "$dir"
