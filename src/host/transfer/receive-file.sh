#!/bin/sh
# Writes stdin to $path if it has the digest $sha256. The mark reaches the disk before the file gets its name.
set -eu
path=$1 sha256=$2 owner=$3 mode=$4 mark=$5
. make-dir.sh
. no-links.sh
# digestInStream in send-file.ts
if [ "$sha256" = - ]; then read -r sha256; fi
umask 022
resolve "${path%/*}"
make_dir "$real"
mkdir -p "${mark%/*}"
umask 077
pin "$path"
create_file "$pinned.evha-new"
cat > "$opened"
sum=$(sha256sum < "$opened")
if [ "${sum%% *}" != "$sha256" ]; then rm -f "$pinned.evha-new"; exit 1; fi
# A container's user is a number that the host need not know.
if [ -n "$owner" ] && { [ -z "${owner##[0-9]*}" ] || id -u "${owner%%:*}" >/dev/null 2>&1; }; then chown "$owner" "$opened" || chown "${owner%%:*}" "$opened"; fi
chmod "$mode" "$opened"
sync "$opened"
: > "$mark"
sync "$mark" "${mark%/*}"
mv -fT "$pinned.evha-new" "$pinned"
sync "${pinned%/*}"
