# shellcheck shell=bash disable=SC2154,SC2034 # The files of the guard share their variables.
# What the guard does beside one process of the member. It only ever ends that process; systemd starts the next one.
#   $volatile/allowed   exists while the filter is lifted
#   $volatile/stalls    processes in a row that the guard ended for want of blocks
. journal.sh
. guard-node.sh

# Limits, in seconds. A node waits up to 30 s for its peers before it stores or makes a block (node.md: P2P wait).
peerWait=40 stallMax=15 silenceMax=20 shutdownMax=3 startMax=900

# In the member's journal, where an operator looks first.
say() {
  printf 'MESSAGE=evha: %s\nSYSLOG_IDENTIFIER=evha-guard\nOBJECT_SYSTEMD_UNIT=%s\n' "$1" "$unit" | logger --journald || echo "evha: $1"
}

# Sets $now to the seconds since the boot, which no step of the clock changes.
tick() {
  read -r -t "$1" <&4
  read -r now _ < /proc/uptime
  now=${now%.*}
  [ -e "/proc/$pid" ] || exit 0
}

# end SECONDS WHY: a leader hands over at SIGTERM. A stop by systemd has its own limit.
end() {
  local until
  systemctl --quiet is-active "$unit" || return 0
  say "$2 The guard ends the process, and systemd starts it again."
  kill -s TERM "$pid"
  tick 0.1
  for ((until = now + $1; now < until; )); do tick 0.1; done
  kill -s KILL "$pid"
  exit 0
}

# A restart does not help when the cause lies elsewhere, so each one doubles the patience.
end_stalled() {
  echo $((stalls < 5 ? stalls + 1 : 5)) > "$volatile/stalls"
  end 5 "$1"
}

# has_logged WORDS LINES
has_logged() {
  journal -q -o cat -n "$2" "_SYSTEMD_INVOCATION_ID=$invocation" | grep -F "$1" > /dev/null
}

# An elected follower may give the lead away and win it again. Only a process whose leader's part runs exits with the lead. Its log says
# so one block time before its first barrier does.
runs_as_leader() {
  local type entryTerm
  read -r _ type entryTerm _ <<< "$lastEntry"
  [[ $entryTerm == "$term" && ($type == "$blockEntry" || $type == "$barrierEntry") ]] || has_logged 'starting leader operations' 200
}

# Lifts the filter if the member leads and its store has every block of its log. The log is read first, because the store only rises.
allow_if_current() {
  read_logged && ask_height && [ "$stored" -ge "$logged" ] || return 1
  append_entries 00 0 && runs_as_leader && ask_role && [ "$role" = leader ] || return 1
  write_durably "$kept/led" "$term" && : > "$volatile/allowed" && allow_signing || return 1
  allowedAt=$stored roseAt=$now
}

forbid_again() {
  forbid_signing && rm -f "$volatile/allowed" && allowedAt= filteredAt=$now
}

# The node takes one missing block by itself, and its log is committed meanwhile. So a stale leader gets a moment.
as_new_leader() {
  if allow_if_current; then return; fi
  [ $((now - ${staleSince:=$now})) -ge 2 ] || return
  if ! read_logged || ! ask_height || [ "$stored" -ge "$logged" ]; then
    [ $((now - staleSince)) -lt $((peerWait + blockWait)) ] || end 2 'This member was elected, and has not shown that it may sign.'
    return
  fi
  # A member that wins again and again may be the only one that can, and a leader takes no block from its peers.
  if [ "$logged" -gt $((stored + 1)) ] || [ "$failures" -gt 2 ]; then : > "$volatile/catch-up"; fi
  if [ "$failures" -gt 2 ] && append_entries 00 0 && forbid_signing_in_term "$term"; then
    tick 4
    forbid_signing
  fi
  end 1 "This member leads with block $stored in its store and block $logged in its Raft log. It may not sign, or it would sign a height twice."
}

waits_for_da() { [ "$pendingMax" -gt 0 ] && [ $((stored - $(submitted_height))) -ge "$pendingMax" ]; }

as_leader() {
  local idle=$((now - roseAt)) limit=$((stallMax + blockWait))
  if [ "$stored" -eq "$allowedAt" ]; then
    limit=$((peerWait + blockWait))
    # The follower's RPC is still open, so the leader's part has failed to start (node.md: Silent stall).
    if [ "$idle" -ge 6 ] && ask /health/ready && [[ $answer == *'not executing blocks'* ]]; then limit=0; fi
  fi
  [ "$idle" -gt $((limit << stalls)) ] || return
  if waits_for_da; then roseAt=$now; else end_stalled "This member leads, and has made no block for $idle s."; fi
}

as_follower() {
  # A follower that is behind gives the lead away each time, so its time as a stale leader adds up.
  [ -z "$staleSince" ] || [ "$stored" -lt "${logged:-0}" ] || staleSince=
  [ -z "$allowedAt" ] || forbid_again
  [ $((now - roseAt)) -gt $((peerWait << stalls)) ] || return
  roseAt=$now
  read_logged
  if [ "$logged" -le $((stored + 1)) ]; then
    behindAt=
  elif [ "$behindAt" = "$stored" ] || [ "$logged" -gt $((stored + 3)) ]; then
    : > "$volatile/catch-up"
    end_stalled "This member's store stays at block $stored, and its Raft log has block $logged."
  else
    behindAt=$stored
  fi
}

# Without a leader RPC is closed, and nothing is wrong. A leader shows itself by an entry in the log (node.md: Start order).
without_rpc() {
  local limit=$silenceMax
  if [ -n "$answeredAt" ]; then
    if [ "$role" = closed ] && [ -n "$allowedAt" ] && [ "$stored" -gt "$allowedAt" ]; then limit=$shutdownMax; fi
    [ $((now - answeredAt)) -le "$limit" ] || end 0 "This member has not answered for $((now - answeredAt)) s; it hangs."
    return
  fi
  [ "$now" -gt "$probedAt" ] || return
  probedAt=$((now + 4))
  if ! append_entries 00 0; then
    [ $((now - beganAt)) -le "$startMax" ] || end 5 "This member has not opened its Raft port in $startMax s."
  elif [ -z "$firstEntry" ]; then
    firstEntry=$(raft_entries 1e18 | head -n 1)
  elif [ -n "$ledAt" ] || [ "$(raft_entries 1e18 | head -n 1)" != "$firstEntry" ]; then
    [ $((now - ${ledAt:=$now})) -le "$silenceMax" ] || end 5 'The cluster has a leader, and this member has not begun to follow or lead.'
  fi
}

# Only a line of its log shows that the node listens to Raft. Where the journal lacks that line, its wait for peers ends by itself.
await_syncer() {
  local until=$((now + (peerWait << stalls)))
  while [ "$now" -lt "$until" ] && ! has_logged 'syncer started' all; do tick 0.5; done
}

# take_blocks HEIGHT ENTRIES: commits the member's log step by step, until its store has that block.
take_blocks() {
  local target from=$stored
  say "This member's store has block $stored, and its Raft log has block $logged. It takes the blocks between from that log."
  append_entries "$term" $(($(index_of $((stored + 1)) "$2") - 1))
  await_syncer
  while [ "$stored" -lt "$1" ]; do
    # The node holds 100 blocks that Raft delivers, and drops further ones.
    target=$((stored + 50 < $1 ? stored + 50 : $1))
    append_entries "$term" "$(index_of "$target" "$2")"
    for ((roseAt = now; stored < target; )); do
      tick 0.2
      if ask_height && [ "$stored" -gt "$from" ]; then from=$stored roseAt=$now; fi
      [ $((now - roseAt)) -le "$stallMax" ] || end_stalled "This member took no block above $stored from its Raft log."
    done
  done
  checkpoint "$stored"
  rm -f "$volatile/failures"
}

# Applies the committed part of the member's own Raft log to its store (node.md: Raft log). The member is cut off meanwhile,
# because a leader would apply the log before the node listens to it. The same process then joins the others as a follower:
# a new one would begin at its snapshot, and could not lead before a quorum has its log.
catch_up() {
  local entries committed
  rm -f "$volatile/catch-up"
  forbid_signing_and_elections && cut_off || return
  until append_entries 00 0 && append_entries "$term" 0 && ask_height; do
    tick 0.2
    [ $((now - beganAt)) -le "$startMax" ] || end 5 "This member has not started in $startMax s."
  done
  entries=$(raft_entries $((stored + 1))) || entries=''
  committed=$(last_committed "$entries")
  read_logged
  # Raft delivers no block of a snapshot.
  if [ "$committed" -gt "$stored" ] && [ "$snapshotted" -le "$stored" ] && [ -n "$(index_of $((stored + 1)) "$entries")" ]; then
    take_blocks "$committed" "$entries"
  else
    await_syncer
    for ((roseAt = now; stored < logged && now - roseAt < 5; )); do
      tick 0.2
      ask_height
    done
  fi
  say "This member has taken what it can from its Raft log, and has block $stored."
  roseAt=$now
  reconnect
}

read_settings() {
  blockWait=$((5 * $(seconds_of "$(setting node block_time)")))
  if [ "$(setting node lazy_mode)" = true ]; then
    lazy=$(setting node lazy_block_interval)
    blockWait=$((blockWait + 2 * $(seconds_of "${lazy:-1m}")))
  fi
  pendingMax=$(setting node max_pending_headers_and_data | tr -cd 0-9)
  pendingMax=$((10#0$pendingMax))
  number_in "$volatile/stalls"
  stalls=$number
  number_in "$volatile/failures"
  failures=$number
}

note_height() {
  ask_height || return
  if [ "$stored" -gt "$seen" ]; then
    seen=$stored roseAt=$now staleSince='' rises=$((rises + 1))
    [ "$rises" -ne 4 ] || rm -f "$volatile/failures"
    [ "$rises" -ne 20 ] || { stalls=0 && rm -f "$volatile/stalls"; }
  fi
  # In the background, because a slow disk must not keep a new leader waiting.
  if [ "$stored" -gt "$checked" ] && [ ! -e "/proc/$syncing" ]; then
    checkpoint "$stored" &
    syncing=$! checked=$stored
  fi
}

watch() {
  pid=$(systemctl show "$unit" --property=MainPID --value)
  [ "${pid:-0}" -gt 0 ] || return 0
  invocation=$(systemctl show "$unit" --property=InvocationID --value)
  # A new leader waits for the guard, also on a busy host.
  renice -n -5 -p $$ > /dev/null 2>&1
  trap '' PIPE
  exec 4<> <(:)
  tick 0.01
  beganAt=$now roseAt=$now filteredAt=$now probedAt=$now answeredAt='' allowedAt='' staleSince='' behindAt='' firstEntry='' ledAt=''
  stored=0 seen=0 checked=0 rises=0 syncing=none
  : > "$volatile/booted"
  read_settings
  [ ! -e "$volatile/catch-up" ] || catch_up
  ask_role
  if [ "$failures" -gt "$failuresMax" ] && [ "$role" = closed ]; then
    forbid_signing_and_elections
  elif [ "$role" != leader ] || ! allow_if_current; then
    forbid_again || exit 1
  fi
  for (( ; ; )); do
    ask_role
    case $role in
      leader | follower)
        answeredAt=$now
        note_height
        if [ "$role" = follower ]; then as_follower; elif [ -z "$allowedAt" ]; then as_new_leader; else as_leader; fi
        ;;
      *) without_rpc ;;
    esac
    # A firewall that is loaded again may have taken the rule away.
    if [ -z "$allowedAt" ] && [ $((now - filteredAt)) -ge 10 ]; then forbid_again; fi
    tick 0.2
  done
}

after() {
  reconnect
  [ -e "$volatile/allowed" ] || forbid_signing
}
