#!/bin/sh
# Writes stdin to $path if it has the digest $sha256. The mark reaches the disk before the file gets its name.
set -eu
path=$1 sha256=$2 owner=$3 mode=$4 mark=$5
# digestInStream in send-file.ts
if [ "$sha256" = - ]; then read -r sha256; fi
umask 022
mkdir -p "${path%/*}" "${mark%/*}"
umask 077
# The service user may have put a link there.
rm -f "$path.evha-new"
cat > "$path.evha-new"
sum=$(sha256sum < "$path.evha-new")
if [ "${sum%% *}" != "$sha256" ]; then rm -f "$path.evha-new"; exit 1; fi
# A container's user is a number that the host need not know.
if [ -n "$owner" ] && { [ -z "${owner##[0-9]*}" ] || id -u "${owner%%:*}" >/dev/null 2>&1; }; then chown "$owner" "$path.evha-new" || chown "${owner%%:*}" "$path.evha-new"; fi
chmod "$mode" "$path.evha-new"
sync "$path.evha-new"
: > "$mark"
sync "$mark" "${mark%/*}"
mv -f "$path.evha-new" "$path"
sync "${path%/*}"
