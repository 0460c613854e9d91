#!/bin/sh
# Moves the files of the complete copy in $place into the store in $home, and removes those that the copy does not have.
set -eu
place=$1 home=$2 dir=$3 lock=$4 storeIsLocked=$5
. sync-store.sh
if [ ! -e "$place/whole" ]; then exit 0; fi
exec 9< "$lock"
flock -w 5 -E "$storeIsLocked" 9
if [ ! -e "$place/whole" ]; then exit 0; fi
while read -r path; do rm -f "$home/$path"; done < "$place/too-many"
cd "$place"
find "$dir" -type f > "$place/files"
while read -r path; do mv -f "$place/$path" "$home/$path"; done < "$place/files"
sync_store "$home/$dir"
rm -f "$place/whole"
cd "$home"
rm -rf "$place"
