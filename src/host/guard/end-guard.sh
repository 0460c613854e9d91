# shellcheck shell=sh
# `end_guard UNIT_FILE DROP_IN` removes both. When the guard's unit ends without the drop-in, it takes its rules away.
end_guard() {
  rm -f "$2"
  [ -e "$1" ] || return 0
  systemctl start "${1##*/}" || :
  systemctl stop "${1##*/}" || :
  rm -f "$1"
}
