# shellcheck shell=bash
# The host's clock. A block carries its leader's time, and no later block may have an earlier one (node.md: Clocks).
# So one block from a clock that is ahead stops the chain until the other clocks have reached its time.

# A smaller jump passes, and may cost a wait of that length. A peer shares a time in its own window of so many seconds, or in a neighbour.
clockJumpMax=10

read_clock() { printf -v wall '%(%s)T' -1; }

begin_clock() {
  read_clock
  # The note outlasts the member's process, which a jump ends.
  number_in "$volatile/clock"
  clockBase=$number clockOffset=0 isHeldForClock=0
  ((clockBase > 0)) || set_clock_base $((wall - now))
  rm -f "$volatile/clock-compared"
  hold_at_clock_jump
}

# The base is the clock's time at the boot. It moves only when the clock is set.
set_clock_base() { clockBase=$1 && note clock "$1"; }

# After each sleep. A leader is held before its peers are asked, because it would make a block meanwhile.
hold_at_clock_jump() {
  [ -n "${clockBase:-}" ] || return 0
  read_clock
  # A held leader may have begun a block with the time of the jump, so that time counts even when the clock has come back.
  ((isHeldForClock && wall - now < clockOffset)) || clockOffset=$((wall - now))
  ((clockOffset >= clockBase - 1)) || set_clock_base "$clockOffset"
  hasClockJumped=$((clockOffset > clockBase + clockJumpMax))
  clockWindow=$((wall / clockJumpMax))
  ((hasClockJumped)) && [ "$hold" = none ] || return 0
  abstains=1 hold=all holdsUsers=1 isHeldForClock=1
  keep_filter
  forbid
}

# A leader's sleep of 0.2 s, in which it looks at the clock.
doze() {
  for _ in {1..9}; do
    read -r -t 0.02 _ <&4
    printf -v number '%(%s)T' -1
    ((number - wall <= clockJumpMax)) || hold_at_clock_jump
  done
  tick 0.02
}

# Prints whether that peer has this time: `same` or `other`; `mute` if no guard of its host tells.
ask_clock() {
  local question
  printf -v question %s%08x "$clockQuestion" $(($2 / clockJumpMax))
  # A peer that starts, or is busy, may miss one question.
  if ! ask_raft "$1" "$question" && { ask_raft "$1" || return 0; } && ! ask_raft "$1" "$question"; then echo other
  elif ask_raft "$1" "${clockQuestion}never"; then echo mute
  else echo same; fi
}

# compare_clocks OFFSET: notes whether a quorum has this member's time.
compare_clocks() {
  local peer word same=1 mute=0 verdict=unknown
  while ((same < quorum)) && read -r word; do
    case $word in same) same=$((same + 1)) ;; mute) mute=$((mute + 1)) ;; *) verdict=other ;; esac
  done < <(exec 2> /dev/null; for peer in "${peers[@]}"; do ask_clock "$peer" $((now + $1)) & done; wait)
  if ((same >= quorum)) || { [ "$verdict" = unknown ] && ((same + mute >= quorum)); }; then verdict=same; fi
  note clock-compared "$verdict $1 $now"
}

observe_clock() {
  local verdict='' offset=0 askedAt=0
  clockWait=$((loggedTime > wall ? loggedTime - wall : 0))
  { read -r verdict offset askedAt < "$volatile/clock-compared"; } 2>/dev/null
  # An answer about another time says nothing. The two clocks change their seconds at different moments.
  clock=unknown
  if [ -n "$verdict" ] && (((offset - clockOffset) ** 2 <= 1)); then clock=$verdict; fi
  if [ "$clock" = same ] && ((hasClockJumped)); then
    set_clock_base "$clockOffset"
    ((!isHeldForClock)) || holdsUsers=0
    hasClockJumped=0 isHeldForClock=0
  fi
  lasts jumpAge "$hasClockJumped"
  refusedAfter=0
  [ "$clock" != other ] || refusedAfter=$((askedAt - now + jumpAge))
  # evha itself has compared the clocks of a new cluster.
  if [ "$clock" != same ] && ((hasAnswered && (logged > 0 || isLive || hasClockJumped))); then
    every $((isHeldForClock ? 0 : 3)) compare_clocks "$clockOffset"
  fi
  ((!isNewSecond)) || note clock-wait "$clockWait $loggedTime"
}

# The transactions that it has accepted stay in its queue (guard-queue.sh).
leave_for_clock() {
  if ((!wasHeld)) && [ "$state" = own ]; then write_durably "$kept/queued" 1; fi
  say "This member leads, and the clock of its host has jumped $((clockOffset - clockBase)) s ahead. No quorum shares that time, so it may not sign."
  give_lead 1
  why='This member follows until its clock is right.'
  end
}
