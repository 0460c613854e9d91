#!/bin/sh
# Sets a key of a unit at the end of the file that has the last word on it. A new drop-in would outlast a rollback.
set -eu
unitFile=$1 section=$2 key=$3 value=$4
. atomic-write.sh
export LC_ALL=C
# StartLimitIntervalSec has an older name without its unit.
file=$(grep -slE "^[[:space:]]*${key%Sec}(Sec)?[[:space:]]*=" "$unitFile" "$unitFile.d"/*.conf | tail -n 1)
file=$(readlink -f -- "${file:-$unitFile}")
# The copy keeps owner and mode, because a unit may hold secrets.
cp -p -- "$file" "$file.new"
# The undo in upkeep.ts removes exactly these lines, and knows them by the comment.
printf '\n#evha-check-fix\n[%s]\n%s=%s\n' "$section" "$key" "$value" >> "$file.new"
rename_synced "$file.new" "$file"
sync "${file%/*}"
systemctl daemon-reload
