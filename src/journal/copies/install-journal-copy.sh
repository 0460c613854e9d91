#!/bin/sh
# Replaces runbook and journal with stdin: $runbookBytes of runbook, then the journal, whose sha256 must be $digest.
set -eu
dir=$1 file=$2 runbook=$3 runbookBytes=$4 digest=$5
mkdir -p "$dir"
umask 077
exec 9>"$file.lock"
flock -w 3 9
# Only GNU's head leaves the rest of a pipe unread, so both parts come from a file.
cat >"$file.both"
head -c "$runbookBytes" "$file.both" >"$runbook.new"
tail -c "+$((runbookBytes + 1))" "$file.both" >"$file.new"
rm -f "$file.both"
sum=$(sha256sum <"$file.new")
[ "${sum%% *}" = "$digest" ]
sync "$runbook.new" "$file.new"
mv -f "$runbook.new" "$runbook"
if [ -e "$file" ]; then
  old=$(sha256sum <"$file")
  same=$(head -c "$(stat -c %s "$file")" "$file.new" | sha256sum)
  if [ "$old" != "$same" ]; then mv -f "$file" "$file.superseded"; fi
fi
mv -f "$file.new" "$file"
sync "$dir"
