#!/bin/sh
# Makes $to a copy of the stopped store $from. A database never changes its tables, so on one file system both share them.
set -eu
from=$1 to=$2
. store-links.sh
linked_dirs "$from" > /dev/null
rm -rf -- "$to" "$to.new"
mkdir -p "${to%/*}"
if ! cp -a -L -l -- "$from" "$to.new" 2>/dev/null; then
  rm -rf -- "$to.new"
  cp -a -L --reflink=auto --sparse=auto -- "$from" "$to.new"
fi
find "$to.new" '(' -name evha-old -o -name lost+found ')' -prune -exec rm -rf -- {} +
find "$to.new" -type f -links +1 ! -name "*.$table_suffix" -printf '%P\n' | while IFS= read -r path; do
  cp -a -L --reflink=auto --sparse=auto --remove-destination -- "$from/$path" "$to.new/$path"
done
mv -T "$to.new" "$to"
