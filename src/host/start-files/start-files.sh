# shellcheck shell=sh
# What the scripts on start files share. start-files.ts describes their list.
. atomic-write.sh
. no-links.sh

# Changes with each write to the file, so an unchanged binary need not be read.
stampFormat='%i %s %z'
stamp_of() { if [ -f "$1" ]; then TZ=UTC stat -L -c "$stampFormat" "$1"; else echo absent; fi; }

# Prints `MODE UID:GID SHA256`, or `absent`.
version_of() {
  if [ ! -f "$1" ]; then echo absent; return; fi
  sum=$(sha256sum < "$1")
  echo "$(stat -L -c '%a %u:%g' "$1") ${sum%% *}"
}

note_edit() {
  echo "$2" >&2
  mkdir -p "${1%/*}"
  echo "$2" >> "$1"
}

# `keep_edit NOTES FILE` gives the file a second name that neither systemd nor the node reads.
keep_edit() {
  pin "$2"
  suffix=evha-edited count=1
  while [ -e "$pinned.$suffix" ] || [ -L "$pinned.$suffix" ]; do
    [ "$(version_of "$pinned.$suffix")" != "$(version_of "$pinned")" ] || break
    count=$((count + 1))
    suffix=evha-edited-$count
  done
  [ -e "$pinned.$suffix" ] || ln -PT -- "$pinned" "$pinned.$suffix"
  note_edit "$1" "$2 was edited, and the node does not get that version; evha has kept it as $2.$suffix"
}
