#!/bin/sh
# Replaces the bytes $from to $to of a file in a client's data directory with $text. $was and $becomes are the file's
# sha256 before and after, so a file that somebody changed meanwhile stays. Owner and mode stay.
set -eu
pid=$1 open=$2 name=$3 was=$4 becomes=$5 from=$6 to=$7 text=$8
. client-directory.sh
open_data "$pid" "$open"
digest() { read_data "$1" | sha256sum | cut -d ' ' -f 1; }
now=$(digest "$name")
[ "$now" != "$becomes" ] || exit 0
[ "$now" = "$was" ] || { echo "$named/$name has changed since evha read it" >&2; exit 1; }
new=$name.evha-new
trap 'rm -f -- "$data/$new"' EXIT
rm -f -- "$data/$new"
# chmod would follow a link.
umask "$(printf %o $((0777 & ~0$(stat -c %a "$data/$name"))))"
{ read_data "$name" | head -c "$from"; printf %s "$text"; read_data "$name" | tail -c "+$((to + 1))"; } |
  dd of="$data/$new" conv=excl,fsync status=none
[ "$(digest "$new")" = "$becomes" ] || { echo "$named/$new was not written completely" >&2; exit 1; }
chown -h -- "$(stat -c %u:%g "$data/$name")" "$data/$new"
mv -fT -- "$data/$new" "$data/$name"
sync -- "$data/."
