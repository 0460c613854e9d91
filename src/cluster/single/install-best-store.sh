#!/bin/sh
# Moves the files of the complete copy in $place into the store in $home, and removes those that the copy does not have.
set -eu
place=$1 home=$2 dir=$3 lock=$4 storeIsLocked=$5 user=$6
. as-user.sh
. sync-store.sh
if [ ! -e "$place/whole" ]; then exit 0; fi
exec 9< "$lock"
flock -w 5 -E "$storeIsLocked" 9
if [ ! -e "$place/whole" ]; then exit 0; fi
enter_for "$user" "$home"
move_files() {
  # shellcheck disable=SC2016 # The inner shell expands the text.
  as_user sh -c 'set -eu
place=$1 home=$2 dir=$3
while read -r path; do rm -f "$home/$path"; done < "$place/too-many"
cd "$place"
find "$dir" -type f > "$place/files"
while read -r path; do mv -f "$place/$path" "$home/$path"; done < "$place/files"' evha "$place" "$home" "$dir"
}
# Few stores have a directory of another user, and the search for one would lengthen every downtime.
if ! move_files 2> /dev/null; then
  give_dir "${place##*/}"
  give_dir "$dir"
  move_files
fi
sync_store "$home/$dir"
as_user rm -f "$place/whole"
rm -rf "$place"
