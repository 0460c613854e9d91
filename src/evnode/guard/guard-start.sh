# shellcheck shell=bash disable=SC2154,SC2034 # The files of the guard share their variables.
# What the guard does before a start. Its files:
#   $kept/checkpoint      a height that the store and the application's state have on the disk
#   $kept/led             the term in which the last process was allowed to sign
#   $volatile/booted      exists when the data has been checked since the boot
#   $volatile/failures    starts in a row after which the store did not rise
#   $volatile/catch-up    the next process takes blocks from its own Raft log
. guard-raft-log.sh

# After so many failed starts a member waits between starts, and lets the others stand for election first.
failuresMax=5

# number_in FILE: sets $number; 0 without the file.
number_in() {
  number=
  { read -r number < "$1"; } 2>/dev/null
  if [[ $number =~ ^\ *([1-9][0-9]*)$ ]]; then number=${BASH_REMATCH[1]}; else number=0; fi
}

# write_durably FILE VALUE: in place and of one length, so a power cut leaves the old value or the new one.
write_durably() { printf '%20s\n' "$2" | dd of="$1" conv=notrunc,fsync status=none; }

# checkpoint HEIGHT. The database syncs its tables itself (node.md: Power cut).
checkpoint() {
  find -L "$home/data" -name evha-old -prune -o ! -name '*.sst' -type f \( -name '*.mem' -o -mmin -2 \) -exec sync -d -- {} + 2>/dev/null &&
    write_durably "$kept/checkpoint" "$1"
}

# Sets $said to the output of the node's `rollback`. A database may need a second try after a crash (node.md: Database files).
node_rollback() {
  local owner
  owner=$(stat -L -c %U -- "$home/config/evnode.yaml")
  [ "$(stat -L -c %U -- "$home/data")" = root ] || owner=$(stat -L -c %U -- "$home/data")
  for _ in 1 2 3; do
    said=$(timeout 120 runuser -u "$owner" -- "$binary" rollback --home "$home" "$@" 2>&1 < /dev/null) && return 0
    [[ $said == *'while opening memtables'* ]] || return 1
  done
  return 1
}

# A leader executes a block after its barriers, and Raft may never commit that block.
may_have_executed() {
  local led='' last
  { read -r led < "$kept/led"; } 2>/dev/null
  [ -n "$led" ] || return 1
  last=$(last_of_term "$led" "$(raft_entries "$synced")")
  [[ ! $last =~ ^[0-9]+$ ]] || [ "$last" -gt "$synced" ]
}

# Takes the store and the application's state back to a height at which they fit. Returns 1 if the member must not start.
roll_back_if_in_doubt() {
  local isInDoubt='' height target
  if may_have_executed; then isInDoubt=yes; fi
  [ -n "$isInDoubt$hasRebooted" ] || return 0
  node_rollback --height 18446744073709551615
  # The node's own start fails on such a store, and says why.
  [[ $said =~ current\ height\ ([0-9]{1,18})\ is\ already ]] || return 0
  height=${BASH_REMATCH[1]} target=$((BASH_REMATCH[1] - 1))
  if [ -n "$hasRebooted" ] && [ "$synced" -gt 0 ]; then
    # An application that is one block ahead executes that block again, as after a kill.
    if [ "$height" -ne "$synced" ] || [ "$logged" -gt $((synced + 1)) ]; then isInDoubt=yes; fi
    [ "$synced" -ge "$target" ] || target=$synced
  fi
  [ -n "$isInDoubt" ] && [ "$target" -gt 0 ] || return 0
  # Blocks from before the cluster are in no Raft log, and after a power cut of all members each would give up the same block.
  if [ -n "$hasRebooted" ] && [[ $(raft_entries $((target + 1)) | tail -n 1) == '1 '* ]]; then
    said="its Raft log lacks block $((target + 1))"
  elif node_rollback --height "$target" --sync-node && checkpoint "$target"; then
    echo "evha: the application's state may not have fitted the store. Both went back from height $height to $target; Raft has the blocks above."
    synced=$target
    # This member may have the longest log, and then wins each election without those blocks.
    [ "$(last_committed "$(raft_entries 1e18)")" -le "$target" ] || : > "$volatile/catch-up"
    return 0
  fi
  echo "evha refuses to start $unit: its application's state may not fit its store, and cannot go back: ${said##*$'\n'}" >&2
  echo 'To give it a new store, type on the workstation: evha repair RUNBOOK NODE' >&2
  return 1
}

is_started_by_hand() { [ "$(systemctl show "$unit" --property=NRestarts --value)" = 0 ]; }

wait_after_failures() {
  local until
  number_in "$volatile/failures"
  if [ "$number" -gt 0 ] && is_started_by_hand; then number=0; fi
  echo $((number + 1)) > "$volatile/failures"
  [ "$number" -ge "$failuresMax" ] || return 0
  until=$((number > 9 ? 30 : 5 * (number - 4)))
  echo "evha: $number starts of $unit stored no block. The next one is in $until s. If it stays out, type on the workstation: evha check RUNBOOK"
  while [ $((until -= 1)) -ge 0 ] && ! is_started_by_hand; do sleep 1; done
}

before() {
  local hasRebooted='' synced
  # The guard of the last process must not lift the filter of this one.
  systemctl stop "evha-guard-$unit"
  rm -f "$volatile/allowed"
  if ! forbid_signing; then
    echo "evha refuses to start $unit: iptables did not take the guard's rule, so the node could sign a height twice." >&2
    return 1
  fi
  wait_after_failures
  [ -e "$volatile/booted" ] || hasRebooted=yes
  number_in "$kept/checkpoint"
  synced=$number logged=0
  if [ -n "$hasRebooted" ] || [ -e "$kept/led" ]; then read_logged 2>/dev/null; fi
  if [ "$logged" -gt 0 ]; then
    [ "$state" != own ] || roll_back_if_in_doubt || return 1
    if [ -n "$hasRebooted" ] && [ "$synced" -gt 0 ] && [ "$logged" -gt $((synced + 1)) ]; then : > "$volatile/catch-up"; fi
  fi
  rm -f "$kept/led"
  : > "$volatile/booted"
}
