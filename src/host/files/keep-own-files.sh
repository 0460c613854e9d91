#!/bin/sh
# Copies a peer's own unit, config and genesis to $keep, with owner and mode of the directories that evha replaces.
set -eu
keep=$1 dropin=$2 data=$3 restored=$4 unit=$5 config=$6 genesis=$7
if [ -e "$dropin" ]; then
  if [ ! -e "$restored" ]; then exit 0; fi
  for path in "$unit" "$config"; do
    if [ ! -e "$path" ]; then rm -f -- "$keep/${path##*/}"
    elif [ -n "$(find -H "$path" -newercm "$restored")" ]; then cp -dp --remove-destination "$path" "$keep/${path##*/}"; fi
  done
  sync "$keep"
  rm -f "$restored"
  exit 0
fi
rm -rf -- "$keep"
mkdir -p "$keep"
chmod 700 "$keep"
for path in "$unit" "$config" "$genesis"; do
  if [ -e "$path" ] || [ -L "$path" ]; then cp -dp "$path" "$keep/${path##*/}"; fi
done
for dir in "${dropin%/*}" "$data"; do
  if [ -d "$dir" ]; then
    mkdir "$keep/${dir##*/}"
    chown --reference="$dir" "$keep/${dir##*/}"
    chmod --reference="$dir" "$keep/${dir##*/}"
  fi
done
sync "$keep"
