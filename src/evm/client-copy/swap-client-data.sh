#!/bin/sh
# Puts the copy of an execution client's data in place (`install`), or removes what is left of the copy (`end`).
set -eu
task=$1 dir=$2 unit=$3 work=$4 swapping=$5 hold=$6 own=$7 node=$8 follower=$9
. refuse-beside.sh
. client-data.sh
. client-signal.sh
. closed-files.sh
. past-closed.sh
# The client's user may swap $work for a link. So root reaches it once, takes it for itself, and then knows it only as $at.
hold_work() {
  [ -d "$work" ] || mkdir -- "$work"
  pin "$work/"
  [ -O . ] || chown --reference=/ .
  chmod 755 .
  find . -maxdepth 1 -type l -delete
  exec 8< .
  at=/dev/fd/8 mark=/dev/fd/8/${swapping##*/}
  cd /
}
# Stops the client and blocks it with a drop-in. Then every file and directory of the copy replaces the one of the same
# name, except the client's own identity. The copy is complete before this begins, so an interrupted swap continues
# where it stopped. Until it is finished the client cannot start, after a reboot either.
swap() (
  enter_for "$(stat -L -c %u "$dir")" "$dir"
  if [ ! -e "$mark" ]; then
    rm -rf -- "$at/before" "$at/swapped"
    : > "$mark"
  fi
  mkdir -p "$at/before" "$at/tree" "${hold%/*}"
  hold_client "$swapping" "$hold"
  signal_if_slow "$(open_in . | cut -d ' ' -f 1)" systemctl stop "$unit" || :
  state=$(systemctl show "$unit" --property=ActiveState)
  why=
  case ${state#*=} in inactive|failed) why=$(open_in .) ;; *) why="$unit, which is ${state#*=}" ;; esac
  if [ -n "$why" ]; then
    # Nothing was moved yet: as it was before.
    if [ -z "$(ls -A "$at/before")" ]; then release_client "$mark" "$hold"; systemctl start "$unit" || :; fi
    echo "its data is open in $why" >&2
    # clientIsUp in commands.ts
    exit 67
  fi
  set -f -- -name ''
  for name in $own; do set -- "$@" -o -name "$name"; done
  set +f
  (enter_for "$as_uid" "$work/tree"; give_dir .)
  ls -A "$at/tree" > "$at/names"
  while IFS= read -r name; do
    if [ ! -e "$name" ]; then continue; fi
    past_closed as_user find "./$name" '(' "$@" ')' -prune -exec cp -a --parents -t "$at/tree" -- {} +
    find "./$name" '(' "$@" ')' -prune -exec find {} -type f ';' | copy_closed . "$at/tree"
  done < "$at/names"
  while IFS= read -r name; do
    if [ -e "$name" ] && [ ! -e "$at/before/$name" ]; then mv -T -- "$name" "$at/before/$name"; fi
    if [ -e "$name" ]; then echo "$name came back while it was exchanged" >&2; exit 1; fi
    mv -T -- "$at/tree/$name" "$name"
  done < "$at/names"
  rm -f -- "$at/names"
  rmdir -- "$at/tree"
  : > "$at/swapped"
  sync -f "$at/swapped"
  release_client "$mark" "$hold"
)
case $task in
  install)
    beside "$node"
    beside "$follower"
    hold_work
    swap
    # Its crashes on the old data must neither block this start, nor count for the copy.
    systemctl reset-failed "$unit" 2> /dev/null || :
    systemctl start "$unit" ;;
  end)
    if [ ! -d "$work" ]; then exit 0; fi
    hold_work
    if [ -e "$mark" ]; then swap; systemctl start "$unit"; fi
    rm -rf -- "$at/tree" "$at/swapped"
    rmdir -- "$at/before" 2>/dev/null || :
    if [ -d "$at/before" ]; then echo "before $work/before"; else rmdir -- "$work"; fi ;;
esac
