#!/bin/sh
# Puts the copy of an execution client's data in place (`install`), or removes what is left of the copy (`end`).
set -eu
task=$1 dir=$2 unit=$3 work=$4 swapping=$5 hold=$6 own=$7 node=$8 follower=$9
. refuse-beside.sh
. client-data.sh
. client-signal.sh
# Stops the client and blocks it with a drop-in. Then every file and directory of the copy replaces the one of the same
# name, except the client's own identity. The copy is complete before this begins, so an interrupted swap continues
# where it stopped. Until it is finished the client cannot start, after a reboot either.
swap() (
  cd "$dir"
  if [ ! -e "$swapping" ]; then
    rm -rf -- "$work/before" "$work/swapped"
    : > "$swapping"
  fi
  mkdir -p "$work/before" "$work/tree" "${hold%/*}"
  hold_client "$swapping" "$hold"
  signal_if_slow "$(open_in . | cut -d ' ' -f 1)" systemctl stop "$unit" || :
  state=$(systemctl show "$unit" --property=ActiveState)
  why=
  case ${state#*=} in inactive|failed) why=$(open_in .) ;; *) why="$unit, which is ${state#*=}" ;; esac
  if [ -n "$why" ]; then
    # Nothing was moved yet: as it was before.
    if [ -z "$(ls -A "$work/before")" ]; then release_client "$swapping" "$hold"; systemctl start "$unit" || :; fi
    echo "its data is open in $why" >&2
    # clientIsUp in commands.ts
    exit 67
  fi
  set -f -- -name ''
  for name in $own; do set -- "$@" -o -name "$name"; done
  set +f
  ls -A "$work/tree" > "$work/names"
  while IFS= read -r name; do
    if [ ! -e "$name" ]; then continue; fi
    find "./$name" '(' "$@" ')' -prune -exec cp -a --parents -t "$work/tree" -- {} +
  done < "$work/names"
  while IFS= read -r name; do
    if [ -e "$name" ] && [ ! -e "$work/before/$name" ]; then mv -T -- "$name" "$work/before/$name"; fi
    if [ -e "$name" ]; then echo "$name came back while it was exchanged" >&2; exit 1; fi
    mv -T -- "$work/tree/$name" "$name"
  done < "$work/names"
  rm -f -- "$work/names"
  rmdir -- "$work/tree"
  : > "$work/swapped"
  sync -f "$work/swapped"
  release_client "$swapping" "$hold"
)
case $task in
  install)
    beside "$node"
    beside "$follower"
    swap
    # Its crashes on the old data must neither block this start, nor count for the copy.
    systemctl reset-failed "$unit" 2> /dev/null || :
    systemctl start "$unit" ;;
  end)
    if [ ! -d "$work" ]; then exit 0; fi
    if [ -e "$swapping" ]; then swap; systemctl start "$unit"; fi
    rm -rf -- "$work/tree" "$work/swapped"
    rmdir -- "$work/before" 2>/dev/null || :
    if [ -d "$work/before" ]; then echo "before $work/before"; else rmdir -- "$work"; fi ;;
esac
