# shellcheck shell=bash disable=SC2154,SC2034 # The files of the guard share their variables.
# What the guard decides, from the facts of guard-observe.sh. Nothing here reads or changes anything: test/evnode/guard/decide.test.ts.

# Limits, in seconds. A node waits up to 30 s for its peers before it stores or makes a block (node.md: P2P wait).
peerWait=40 stallMax=15 silenceMax=20 shutdownMax=3 startMax=900 daLossMax=30 kmsMax=120

# Sets $action to a function of guard-act.sh, or to `none`; and $why.
decide() {
  action=none why=''
  case $role:$hold in
    leader:none) as_leader ;;
    leader:*) as_held_leader ;;
    follower:all) as_follower ;;
    follower:*) action=forbid ;;
    *) if ((hasAnswered)); then without_rpc; else before_rpc; fi ;;
  esac
}

choose() { action=$1 why=${2:-}; }

# The other members are a quorum by themselves.
is_spare() { ((voters >= quorum)); }
blocks_come() { ((logIdle <= rest + 5)); }
# Guards take turns, so that two of them never spend the same spare vote.
may_leave() { ! blocks_come || { is_spare && ((isTurn)); }; }

# Sets $doubt to what speaks against a signature of this member, or to ''.
find_doubt() {
  if ((!isLogRead)); then doubt=log-unread
  elif ((highest > (logged > 0 ? logged : stored))); then doubt=gone-back
  elif ((isStateInDoubt)); then doubt=state-in-doubt
  elif ((!isCompared)); then doubt=da-unread
  else doubt=''; fi
}

as_held_leader() {
  find_doubt
  if ((!isOwnTerm)); then
    ((roleAge < silenceMax)) || choose end 'This member was elected, and its Raft log does not show that.'
  elif ((hasSigned)); then
    # A guard that is installed beside a working leader has not held it.
    if ((wasHeld)); then choose stop_for_leak "This member has signed block $logged while its guard forbade that."; else choose allow; fi
  elif ((isProving)); then as_proving_leader
  elif [ -z "$doubt" ] && ((stored >= logged && runsAsLeader)); then choose allow
  elif [ "$hold" = all ]; then
    # That filter holds only one term, so the member must be out of elections first.
    ((!abstains)) || choose level
  elif ((stored < logged)); then
    # A follower that is elected takes one committed block by itself.
    if ((committed >= logged && (runsAsLeader || roleAge > 3) || roleAge > stallMax << stalls)); then
      choose end_stale "This member leads with block $stored in its store and block $logged in its Raft log. It may not sign, or it would sign a height twice."
    fi
  elif [ -n "$doubt" ]; then
    ((roleAge <= 3)) || choose end "This member was elected, and may not sign ($doubt)."
  elif ((roleAge > (isLogged ? stallMax : peerWait + blockWait) << stalls)); then
    choose end_stalled 'This member was elected, and has not begun to lead.'
  fi
}

# The leader must wait at its first barrier behind the one filter, and at its second behind the other.
as_proving_leader() {
  local expected=2
  [ "$hold" = level ] || expected=1
  if ((barriers > expected)); then choose stop_for_leak "This member's barriers pass its guard's filter."
  elif ((barriers < expected || entryIdle < 2)); then
    ((roleAge <= peerWait + blockWait)) || choose end 'This member was elected to try its guard, and has not begun a block.'
  elif [ "$hold" = level ]; then choose end_proved 'The guard has held this leader back, as evha asked.'
  elif ((abstains)); then choose level; fi
}

as_leader() {
  local limit=$(((hasProduced ? stallMax : peerWait) + blockWait))
  if ((hasSuccessor)); then choose hand_over
  elif [ "$disk" = bad ] && ((idle > 3)); then
    if is_spare; then choose resign "This member leads, and its disk hangs or is full."; fi
  elif [ "$client" = bad ] && ((idle > 1)); then
    if is_spare && ((fitPeers > 0)); then choose resign "This member leads, and its execution client does not answer."; fi
  elif ((aloneWithoutDa > daLossMax)) && is_spare; then
    choose end_stalled "This member leads, and its DA node does not answer. Another member's does."
  elif ((hasFollowerRpc)); then
    choose end_stalled "This member leads, and its leader's part has failed to start."
  elif ((idle <= limit << stalls || waitsForDa || voters + 1 < quorum)) || [ "$da" = bad ]; then
    return 0
  # No member starts without the KMS, and only a leader can try it. So one other member tries, late, and then stays.
  elif ((!waitsForKms)) || { ((hasProduced && idle > kmsMax + blockWait)) && is_spare; }; then
    choose end_stalled "This member leads, and has made no block for $idle s."
  fi
}

# Sets $goal to the block up to which the member may apply its own log.
find_goal() { goal=$((stored >= logged ? logged : committed)); }

as_follower() {
  ((!isCalm)) || return 0
  find_goal
  # The first step ends at the store's height, so the node need not listen yet. Raft delivers no block of a snapshot.
  if ((isLogRead && !isLive && abstains && logIdle > 1 && offered < goal && offered <= stored && snapshotted <= stored && (listens || offered == 0))); then
    choose apply_log
  elif ((isCutOff)); then
    ((isCatchingUp && (!listens || stored < goal && idle <= 5))) || choose reconnect
  elif ((listens && stored < committed && idle > stallMax << stalls && behindAge > 5)) && [[ $disk != bad && $client != bad ]] && may_leave; then
    choose end_behind "This member's store stays at block $stored, and its Raft log has block $logged."
  fi
}

without_rpc() {
  if [ "$role" = closed ] && ((hasProduced && quiet > shutdownMax)); then
    choose resign "This member has not answered for $quiet s; it hangs."
  elif [ "$hold" = none ] && [ "$disk" = bad ] && is_spare; then
    choose resign "This member leads, and its disk hangs or is full."
  elif ((quiet > silenceMax)) && { ((!votes)) || { [ "$role:$da" != closed:bad ] && may_leave; }; }; then
    choose resign "This member has not answered for $quiet s; it hangs."
  fi
}

# Followers that run fetch no block by themselves. A member with a longer log would wait for them in vain as a follower; as a leader it
# gives them that log. If it is stale, its next start takes the other way.
leads_first() {
  find_doubt
  [ -z "$doubt" ] && ((isPrimed && !isCutOff && !hadLeader && quorumAge < 12 && failures % 2 && shorterPeers + 1 >= quorum && shorterPeers == voters))
}

# RPC opens when the member has seen a leader (node.md: Start order).
before_rpc() {
  if ((!votes)); then
    if ((hasVoted && votesAge > silenceMax)) && [ "$disk" != bad ]; then choose resign "This member's Raft has not answered for $votesAge s; it hangs."
    elif ((!hasVoted && age > startMax)); then choose end "This member has not opened its Raft port in $startMax s."; fi
  elif ((ledAge > peerWait << stalls)) && [ "$da" != bad ] && may_leave; then
    choose end_stalled 'This member has a leader, and has not begun to follow.'
  elif ((isCutOff && !isPrimed)); then choose prime
  # A leader asks only the P2P peers that it had at its election, so this member connects before it votes.
  elif ((isCutOff && (!isCatchingUp || logged == 0))); then ((!hasP2p && votesAge < 4)) || choose reconnect
  elif ((logged == 0)); then
    ((term != 1 || hasStood)) || choose stand_first
  elif ((abstains && (!hadLeader || ledAge > 5) && (isCutOff || votesAge > 1 && voters + 1 >= quorum || isBehind && votesAge > 5))) && ! leads_first; then
    choose wake
  fi
}

# Sets $absent to the reason for which the member stays out of elections, or to ''. A reason that only costs time has a limit,
# because this member may be the only one that can win.
decide_candidacy() {
  absent=
  [ "$hold" != none ] || return 0
  find_doubt
  find_goal
  if [[ $role == leader || $hold == level ]]; then absent=${doubt:-held}
  elif [[ $disk == bad || $client == bad ]] && ((!isCalm && idle < peerWait)); then absent=cannot-work
  elif ((isStateInDoubt)); then absent=state-in-doubt
  elif ((isCalm || logged == 0 && isCompared)); then return 0
  elif ((!hasAnswered)); then leads_first || absent=starts
  elif [ -n "$doubt" ]; then absent=$doubt
  # A follower that is elected while it waits for its peers makes no block (node.md: Silent stall).
  elif ((!listens || isCutOff)); then absent=starts
  elif (((stored < committed || !isLive && offered < goal) && idle < stallMax)); then absent=behind
  elif (((stalls > 0 || failures > failuresMax) && age < 10)); then absent=has-failed
  fi
}

# choose_successor TERM SURVEY: sets $successor to the peer that should follow the leader of that term; to '' without a quorum, or
# when an election has begun. A peer wins only if a quorum has no longer log.
choose_successor() {
  local isFit index itsTerm port other backers score best=0
  successor=
  while read -r isFit index itsTerm port; do
    [ -n "$port" ] || continue
    ((itsTerm <= $1)) || { successor='' && return; }
    backers=0
    while read -r _ other _; do [ -z "$other" ] || backers=$((backers + (other <= index))); done <<< "$2"
    score=$((100 * isFit + backers))
    ((backers < quorum || score <= best)) || successor=$port best=$score
  done <<< "$2"
}
