#!/bin/sh
# Writes stdin to $path; $owner may be empty. The file gets its name only when its content is complete, checked and on the disk,
# so an interrupted stream never replaces anything. Exit 65 when the received bytes differ from the sent ones.
set -eu
path=$1 temporary=$2 digest=$3 mode=$4 owner=$5
. atomic-write.sh
. no-links.sh
umask 077
pin "$path"
temporary=${pinned%/*}/$temporary
trap 'rm -f -- "$temporary"' EXIT
trap 'exit 143' HUP INT TERM
create_file "$temporary"
cat >"$opened"
got=$(sha256sum <"$opened")
if [ "${got%% *}" != "$digest" ]; then
  echo "what arrived for $path is not what was sent (sha256 ${got%% *}, not $digest)" >&2
  exit 65
fi
if [ -n "$owner" ]; then chown -- "$owner" "$opened"; fi
chmod -- "$mode" "$opened"
rename_synced "$temporary" "$pinned"
sync -- "${pinned%/*}"
