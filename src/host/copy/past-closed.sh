# shellcheck shell=sh
# `past_closed COMMAND...` runs a `cp`, which may skip the files that it cannot read: `copy_closed` brings those.
past_closed() {
  said=$(export LC_ALL=C; "$@" 2>&1) && return
  printf '%s\n' "$said" | grep -v -E '(cannot (open|access|stat)|^find:) .*: Permission denied$' >&2 || return 0
  return 1
}
