# shellcheck shell=bash
# The guard's files (docs/dev/files-on-hosts.md). $kept is on the disk; $volatile is in memory, so no backup has it.

# number_in FILE: sets $number; 0 without the file.
number_in() {
  number=
  { read -r number < "$1"; } 2>/dev/null
  if [[ $number =~ ^\ *([1-9][0-9]{0,17})$ ]]; then number=${BASH_REMATCH[1]}; else number=0; fi
}

# write_durably FILE VALUE: in place and of one length. So it works on a full disk, and a power cut leaves the old value or the new one.
write_durably() {
  local line
  printf -v line %20s "$2"
  dd of="$1" conv=notrunc,fsync status=none <<< "$line"
}

# note NAME VALUE: in place, so that no reader meets an empty file.
note() { printf '%-80s\n' "$2" 1<> "$volatile/$1"; }

# checkpoint HEIGHT. The database syncs its tables itself (node.md: Power cut).
checkpoint() {
  find -L "$home/data" -name evha-old -prune -o ! -name '*.sst' -type f \( -name '*.mem' -o -mmin -2 \) -exec sync -d -- {} + 2>/dev/null &&
    write_durably "$kept/checkpoint" "$1"
}

# Sets $highest to the highest block that this host has ever known of.
read_highest() {
  local file
  highest=0
  for file in "$kept"/{checkpoint,highest} "$volatile"/{highest,on-da}; do
    number_in "$file"
    ((highest >= number)) || highest=$number
  done
}

# For `check` and `watch`.
note_action() {
  number_in "$volatile/actions"
  note actions $((number + 1))
  printf '%s\n' "$1" > "$volatile/said"
}
