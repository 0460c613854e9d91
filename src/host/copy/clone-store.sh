#!/bin/sh
# Makes $to a copy of the stopped store $from. They share no file: a database empties a table before it removes it (node.md: Copying a store).
set -eu
from=$1 to=$2
. past-closed.sh
. store-links.sh
linked_dirs "$from" > /dev/null
rm -rf -- "$to" "$to.new"
mkdir -p "$to.new"
trap 'rm -rf -- "$to.new"' EXIT
past_closed find -H "$from" -mindepth 1 -maxdepth 1 ! -name evha-old ! -name lost+found \
  -exec cp -a -L --no-preserve=links --reflink=auto --sparse=auto -t "$to.new" -- {} +
find "$to.new" '(' -name evha-old -o -name lost+found ')' -prune -exec rm -rf -- {} +
[ ! -O / ] || chown --reference="$from" "$to.new"
chmod --reference="$from" "$to.new"
mv -T "$to.new" "$to"
