#!/bin/sh
# Removes the paths that follow the parameters, then unpacks stdin into a tree. With $told it prints what has changed.
# shellcheck disable=SC2031 # The functions of the libraries have their own variables of the same names.
set -eu
root=$1 dir=$2 lock=$3 owner=$4 told=$5 out=$6 marks=$7 scope=$8 since=$9
shift 9
. read-files.sh
. list-changes.sh
. as-user.sh
enter_for "$owner" "$root"
# In the window the passes before this one have seen to the owners.
if [ -z "$told" ]; then give_dir "$dir"; fi
lock_tree "$lock"
# Before anything is written, while the directories still have their times.
if [ -z "$told" ]; then :
elif [ "$since" = - ]; then echo '= -'
else list_changes "$root" "$dir" "$out" "$marks" "$since"; fi
if [ $# -gt 0 ]; then
  as_user rm -f -- "$@"
  for path in "$@"; do printf '%s\t%s\n' - "$path"; done
fi
owners=--no-same-owner
if [ -z "$owner" ]; then owners=--preserve-permissions; fi
# A stream may have several archives (pack-store.sh).
written=$(as_user tar --format=gnu --sparse --overwrite --ignore-zeros "$owners" --quoting-style=literal -xvpf -)
[ -z "$told" ] || printf '%s\n' "$written" | read_files "$root" "$marks" "$scope" still
