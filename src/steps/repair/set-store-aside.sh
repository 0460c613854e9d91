#!/bin/sh
# Moves $data to the first place on its own file system, or else its files into evha-old; once in a run. The places follow the parameters.
set -eu
data=$1 mark=$2 user=$3 run=$4
shift 4
. as-user.sh
by= kept=
if [ -e "$mark" ]; then read -r by < "$mark" || :; fi
if [ "$by" = "$run" ]; then exit 0; fi
mkdir -p "${mark%/*}"
: > "$mark"
sync "$mark" "${mark%/*}"
# The old store lies there already, so the present one is a copy, and the next pass continues it.
for place in "$@" "$mark.$run"; do if [ -e "$place" ]; then kept=yes; fi; done
if [ -z "$kept" ] && { [ -d "$data" ] || [ -L "$data" ]; }; then
  linked=$(linked_dirs "$data")
  mounts=$(at=$(readlink -f "$data")/ awk '{ gsub(/\\040/, " ", $5) } index($5 "/", ENVIRON["at"]) == 1' /proc/self/mountinfo)
  for place in "$@"; do
    if [ ! -d "$data" ] || [ -n "$linked$mounts" ]; then break; fi
    mkdir -p "${place%/*}"
    # Only a rename is done at once, and it ends at the border of a file system.
    if [ "$(stat -c %d "${place%/*}")" = "$(stat -c %d "$data")" ]; then mv -T "$data" "$place" || :; fi
  done
  # The operator's links and mounts stay, so the files of each directory are set aside within it.
  if [ -d "$data" ]; then
    enter_for "$user" "${data%/*}"
    give_dir "${data##*/}"
    find -L "$data" '(' -name evha-old -o -name lost+found ')' -prune -o -type d -print | while IFS= read -r dir; do
      [ -n "$(find -L "$dir" -maxdepth 1 -type f -print -quit)" ] || continue
      (enter_for "$user" "$dir"; give_dir evha-old)
      as_user mkdir -p "$dir/evha-old/${1##*/}"
      as_user find -L "$dir" -maxdepth 1 -type f -exec mv -t "$dir/evha-old/${1##*/}" -- {} +
    done
    : > "$mark.$run"
  fi
fi
# The node's user may have put a link there, so neither mode nor owner follows one.
mkdir -p "${data%/*}"
[ -d "$data" ] || mkdir -m 750 "$data"
if [ -n "$user" ] && [ ! -L "$data" ]; then chown -h "$user" "$data"; fi
printf '%s\n' "$run" > "$mark"
sync "$mark"
