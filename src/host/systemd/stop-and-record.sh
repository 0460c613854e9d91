#!/bin/sh
# Stops a unit and records in $file when, with the output of the command that follows the parameters.
set -eu
file=$1 unit=$2 asks=$3
shift 3
. now.sh
[ -d "${file%/*}" ] || mkdir -p "${file%/*}"
[ -s "$file.asked" ] || now_ns > "$file.asked"
sh -c "$asks"
systemctl stop "$unit"
if [ ! -s "$file" ]; then
  gone=$(now_ns) said=
  # An answer is a refusal, with an exit code of its own.
  if [ $# -gt 0 ]; then said=$("$@" 2>&1) || :; fi
  read -r asked < "$file.asked"
  printf '%s %s\n%s\n' "$asked" "$gone" "$said" > "$file.new"
  mv -f "$file.new" "$file"
fi
