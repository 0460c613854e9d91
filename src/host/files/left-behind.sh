# shellcheck shell=sh
# Prints `left PATH` for each path that a rollback left on a peer and that has not changed since. The drop-in of the
# permit shows that evha installed the member. The rollback moved the Raft directory away after its last stop, so later
# changes are not evha's but, for example, those of a full node that the operator started there.
left_behind() (
  dropin=$1 old=$2
  shift 2
  if [ ! -e "$dropin" ] || [ ! -d "$old" ]; then exit 0; fi
  for path in "$@"; do
    if [ -e "$path" ] && [ -z "$(find -L "$path" -newercm "$old" -print -quit 2>&1)" ]; then echo "left $path"; fi
  done
)
