# shellcheck shell=sh
# `end_guard UNIT_FILE DROP_IN SPARE` removes all three. When the guard's unit ends without a drop-in, it takes its rules away.
end_guard() {
  rm -f "$2" "$3"
  [ -e "$1" ] || return 0
  systemctl start "${1##*/}" || :
  systemctl stop "${1##*/}" || :
  rm -f "$1"
}

# `remove_spare_dir DIR` removes it and its parent, unless others have files there (spare-dir.ts).
remove_spare_dir() {
  rmdir -- "$1" 2>/dev/null || :
  rmdir -- "${1%/*}" 2>/dev/null || :
}
