# shellcheck shell=bash
# What the guard decides, from the facts of guard-facts.sh. Nothing here reads or changes anything: test/evnode/guard/decide.test.ts.
# Each role has its named conditions first, and then its decision, in which the first match wins.

# Limits, in seconds. A node waits up to 30 s for its peers before it stores or makes a block (node.md: P2P wait).
peerWait=40 stallMax=15 silenceMax=20 shutdownMax=3 startMax=900 daLossMax=30 kmsMax=120 slowMax=60 comparedMax=60 submitMax=60
# For the node's default DA; read_pace sets them for the member's.
scrapeWait=1 daBlock=6 finalWait=15 pausedMax=78 submitWait=36

# Sets $action to a function of guard-act.sh or guard-finality.sh, or to `none`; and $why.
decide() {
  action=none why=''
  case $role:$hold in
    leader:none) as_leader ;;
    leader:*) as_held_leader ;;
    follower:all) as_follower ;;
    follower:*) action=forbid ;;
    *) if ((hasAnswered)); then without_rpc; else before_rpc; fi ;;
  esac
  # No restart shortens that wait. A member that hangs is ended all the same, because the chain will need it.
  if waits_for_clock && [[ $action == @(end|end_stale|end_stalled|end_behind|end_unread) ]]; then action=none; fi
}

choose() { action=$1 why=${2:-}; }

# The other members are a quorum by themselves.
is_spare() { ((voters >= quorum)); }
has_quorum() { ((voters + 1 >= quorum)); }
blocks_come() { ((logIdle <= rest + 5)); }
# A node that signs its submissions exits at its start unless their endpoint answers. Only a submission shows that it does.
can_start_again() { ! has_tx_signer || ((unsentAge <= submitWait)); }
# Guards take turns, so that two of them never spend the same spare vote.
may_spend_vote() { is_spare && ((isTurn)) && can_start_again; }
# A chain that is down already loses nothing by a restart.
may_leave() { ! blocks_come || may_spend_vote; }
can_work() { [[ $disk != bad && $client != bad ]]; }
lacks_da() { [[ $da != ok && $da != unknown ]]; }
# is_overdue TIME LIMIT: a restart does not help when the cause lies elsewhere, so each one doubles the limit.
is_overdue() { (($1 > $2 << stalls)); }

# The Raft log has a block from the future, and this member's clock is not the odd one. The node refuses a block that is a minute ahead.
waits_for_clock() { [ "$clock" != other ] && ((clockWait > 0)) && { [ "$role" = leader ] || ((clockWait > 60)) || ! blocks_come; }; }

# Sets $doubt to what speaks against a signature of this member, or to ''.
find_doubt() {
  if ((hasClockJumped)); then doubt='clock-ahead'
  elif ((clockWait > 0)); then doubt='block-ahead'
  elif ((!isLogRead)); then doubt='log-unread'
  elif ((highest > (logged > 0 ? logged : stored))); then doubt=gone-back
  elif ((isStateInDoubt)); then doubt='state-in-doubt'
  elif ((!isCompared)); then doubt='da-unread'
  else doubt=''; fi
}

# --- The comparison with DA. While a member hears no leader, a recovery may continue the chain elsewhere.

# A lazy chain may rest for longer than a comparison holds. Until its next block is due, a quorum that answers stands for its leader.
hears_leader() { ((isLive && idle == 0 && !isStateInDoubt)) || { ((isCompared && isCalm)) && has_quorum; }; }
# A member with an empty log cannot follow, and so cannot compare. evha itself has compared the stores of a new cluster.
has_comparison_lapsed() { ((comparedAge > comparedMax && (logged > 0 || !isLogRead))); }
# It begins early, so that beside a working DA no election waits for it.
should_compare() { ((isLogRead && logIdle > 1 && onDa <= logged && (!isCompared || 2 * comparedAge > comparedMax || !isLive && highest > logged && !isDaRead))); }

# --- The budget of the remedies that are used while blocks come. Nothing limits what brings a stopped chain back.

# remediesMax in guard-status.ts
remediesMax=3

has_budget() { [ "$remedies" = on ] && ((spent < remediesMax)); }
# An election is a new fault. A guard gives the lead only to a member that has read all, so no hand-over explains the next one.
is_explained() { if [ "$role" = leader ]; then ((wasElectedUnread && explained < 1)); else ((explained < 2)); fi; }
may_use_remedy() { has_budget || { [ "$remedies" = on ] && is_explained; }; }

# --- A leader that may not sign yet

# Only a process whose leader's part runs exits when it loses the lead. Any other could win a later term with a stale store.
is_safe_signer() { [ -z "$doubt" ] && ((stored >= logged && runsAsLeader)); }
# The next process may take the last block once Raft has committed it. An elected follower gets a moment to take it by itself.
has_committed_its_log() { ((committed >= logged && (runsAsLeader || roleAge > 3))); }
# Without lines of level info the guard learns of the leader's part only by its first barrier, after the wait for peers.
is_late_to_lead() { is_overdue "$roleAge" $((isLogged ? stallMax : peerWait + blockWait)); }

as_held_leader() {
  find_doubt
  if ((hasClockJumped)); then
    # The other clocks may jump too, and the node moves its newest transactions to its disk.
    if ((jumpAge > scrapeWait + 1 && (refusedAfter >= 2 || jumpAge > stallMax))); then choose leave_for_clock; fi
  elif ((!isOwnTerm)); then
    ((roleAge < silenceMax)) || choose end 'This member was elected, and its Raft log does not show that.'
  elif ((hasSigned)); then
    # A guard that is installed beside a working leader has not held it.
    if ((wasHeld)); then choose stop_for_leak "This member has signed block $logged while its guard forbade that."; else choose allow; fi
  elif ((isProving)); then as_proving_leader
  # Behind `level` the node would begin a block, and keep it with a time that is too early.
  elif waits_for_clock; then return 0
  elif is_safe_signer; then choose allow
  elif [ "$hold" = all ]; then
    # That filter holds only one term, so the member must be out of elections first.
    ((!abstains)) || choose level
  elif ((stored < logged)); then
    if has_committed_its_log || is_overdue "$roleAge" "$stallMax"; then
      choose end_stale "This member leads with block $stored in its store and block $logged in its Raft log. It may not sign, or it would sign a height twice."
    fi
  elif [ -n "$doubt" ]; then
    ((roleAge <= 3)) || choose end "This member was elected, and may not sign ($doubt)."
  elif is_late_to_lead; then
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

# --- Finality

# A height that still rises belongs to a member that catches up.
is_finality_late() { ((lateAge > finalWait && finalIdle > finalWait)); }
is_finality_stuck() { ((lateAge > finalWait << heals && finalIdle > finalWait << heals)); }
# Only a new leader repeats headers, so after an election DA is searched without waiting for the node.
may_have_met_repeats() { ((isNewTerm && heals == 0 && lateAge > 0)); }
has_healthy_successor() { ((finalPeers > 0)) && is_spare; }
# The successor would repeat headers that are under way. Some batching strategies never show a rest between submissions.
# A rest with headers and data at one height is best: a new leader may forget what it has read and not included (known-problems.md: 11).
may_pause_da() { ((isDaLevel || isDaIdle && successorAge > 4 * daBlock || successorAge > 8 * daBlock)); }
# No height shows that a follower has read headers whose data is still missing. So it waits as long as its last blocks took, and one poll.
has_read_all() { ((hasReadDa && included >= submittedBoth && headersAge >= readLag + daBlock)); }
# A follower learns of the last submission with the next block. Without a pause the next one comes before it has read all.
followers_have_read() { ((pausedAge >= daBlock + 4 && (isPauseReal ? readPeers : finalPeers) > 0)); }
# The pause itself may have stopped the blocks. One missed answer of a peer does not end it, because each try costs a remedy.
is_pause_useless() { ((pausedAge > pausedMax || included >= dueHeight || idle > rest + 10)); }
# The former leader restarts, so the others must be a quorum. Followers that have read DA do not restart meanwhile; any other may.
may_hand_over() { ((finalPeers >= quorum)) || may_spend_vote; }

# A leader never reads DA, so it includes nothing more if it was elected before it had read the last leader's submissions.
as_stuck_leader() {
  if ((!isDaPaused)); then
    if has_healthy_successor && may_pause_da && may_use_remedy && can_start_again; then choose pause_da; fi
  elif is_pause_useless; then choose resume_da
  elif followers_have_read && may_hand_over; then choose hand_over_for_finality; fi
}

# New copies cost no vote, and free full nodes too. DA needs time to show them, and a second publication mends two in one block of DA.
should_republish() { [ "$cause" = repeated ] && ((publications < 2 && republishAge > 60)); }
# The member's DA node has had the block for so long that the node must have read it. A restart would begin a long walk anew.
has_missed_its_block() { [ "$cause" = unread ] && ((causeAge > 2 * daBlock + 4 && finalIdle > walkTime << heals)); }

# A guard waits until it would see the copies of the guard before it. Both in one block of DA would be repeated headers again.
is_own_da_block() { ((causeAge >= rank * (daBlock + 1 + (readLag < 30 ? readLag : 30)))); }

as_stuck_follower() {
  may_use_remedy || return 0
  if should_republish; then ! is_own_da_block || choose republish
  elif is_finality_stuck && has_missed_its_block && may_spend_vote; then
    choose end_unread "This member's DA-included height stays at $included, although DA has the next block."
  fi
}

# --- A leader that signs

# A block that has overtaxed the last leader may overtax each one, and the next inherits more. So their failures count like its own.
is_overdue_as_leader() { is_overdue "$1" "$2" && (($1 > $2 << failedLeaders)); }
makes_no_block() {
  local limit=$(((hasProduced ? stallMax : peerWait) + blockWait))
  if ((barriers > 0)); then is_overdue_as_leader "$idle" "$limit"; else is_overdue "$idle" "$limit"; fi
}
# A client that is silent may only be busy. The first failover shows that, and later leaders give it the time of a stall.
has_waited_for_client() { ((stalls + failedLeaders == 0)) || is_overdue_as_leader "$entryIdle" "$stallMax"; }
# The next leader would stall for the same reason.
stalls_for_others() { ((waitsForDa)) || ! has_quorum || [ "$da" = bad ]; }
# No member starts without the KMS, and only a leader can try it. So one other member tries, late, and then stays.
may_give_up_on_kms() { ((hasProduced && idle > kmsMax + blockWait)) && is_spare; }

# Only another leader shows whether this one is the slow one. A leader under which nothing has changed shows that the fault is shared,
# so it stays, unless it has a fault of its own.
is_too_slow() { ((slowAge >= slowMax)) && { ((!wasElectedSlow)) || [ -n "$fault" ]; }; }
may_leave_slow_lead() { is_spare && ((soundPeers > 0)) && has_budget && can_start_again && ! stalls_for_others; }

# The node gives a submission no deadline. It may also rest for hours, until it has a full blob or enough blocks.
is_submission_overdue() {
  [[ ${setting[da.batching_strategy]:-} != size && ${setting[da.batch_min_items]:-1} == [01] ]] || return 1
  ((unsentAge > submitWait + submitMax && unsentAge > 2 * sendTime && roleAge > submitWait + submitMax))
}
# A trial that fails here and passes on a peer shows that the fault is this member's. Any other may be shared, so one other leader tries.
may_leave_for_da() {
  ((aloneWithoutDa > daLossMax)) && is_spare && { ! blocks_come || { has_budget && ((fitPeers > departingPeers)); }; } || return 1
  [ "$da" != has-failed ] || { ((!wasElectedUnsent)) && can_start_again; }
}

# A new leader may be waiting for DA, or this member may be elected in a moment. A guard that compares with DA must reach it.
may_wait_for_da() {
  ((isCompared)) || return 1
  # A node that subscribes connects to DA before it opens its RPC (node.md: DA at a start).
  if ((!hasAnswered)); then [[ ${setting[da.address]:-@} != *@* ]]; return; fi
  ((!hasProduced && (isLive || logged > 0))) && { [ "$role" != follower ] || ((idle > rest)); }
}

# The same steps as for a stuck leader, within the time that the unit's stop allows. Nobody takes over beside a bare majority.
as_stopping_leader() {
  if ((stopsIn <= 0 || idle > rest + (slowAge > 0 ? stallMax : 5))) || [ "$da" != ok ]; then choose step_down
  elif ((!isDaPaused)); then
    if ((isDaLevel || isDaIdle && stopsIn < 30 || stopsIn < daBlock + 6)); then choose try_pause; fi
  elif followers_have_read || { ((pausedAge >= 4)) && ! has_healthy_successor; }; then choose step_down; fi
}

as_leader() {
  if ((hasSuccessor)); then choose hand_over
  elif ((isStopping)); then as_stopping_leader
  elif [ "$disk" = bad ] && ((idle > 3)); then
    if is_spare && is_overdue_as_leader "$idle" 3; then choose resign_stalled "This member leads, and its disk hangs or is full."; fi
  elif [ "$client" = bad ] && ((idle > 1)); then
    if is_spare && ((fitPeers > 0)) && has_waited_for_client; then choose resign_stalled "This member leads, and its execution client does not answer."; fi
  elif may_leave_for_da; then
    case $da in
      bad) why="This member leads, and its DA node does not answer. Another member's does." ;;
      has-failed) why="This member leads, and has submitted no block for $unsentAge s, although DA answers. Another member may succeed." ;;
      *) why='This member leads, and cannot submit to DA. Another member can.' ;;
    esac
    if blocks_come; then choose hand_over_for_da "$why"; else choose end_stalled "$why"; fi
  elif ((hasFollowerRpc)); then
    choose end_stalled "This member leads, and its leader's part has failed to start."
  elif ((!isDaPaused)) && is_too_slow && may_leave_slow_lead; then choose leave_slow_lead
  elif ((isDaPaused)) || is_finality_stuck; then as_stuck_leader
  elif ((hasClaimant && isCalm)) && has_budget; then choose return_lead
  elif ! makes_no_block || stalls_for_others; then return 0
  elif ((!waitsForKms)) || may_give_up_on_kms; then
    choose end_stalled "This member leads, and has made no block for $idle s."
  fi
}

# --- A follower

# Sets $goal to the block up to which the member may apply its own log.
find_goal() { goal=$((stored >= logged ? logged : committed)); }

# No leader sends entries, and the member cannot be elected while the guard acts as its leader.
is_left_to_itself() { ((isLogRead && !isLive && abstains && logIdle > 1)); }
# The node has taken the last step, and its log has more. Raft delivers no block of a snapshot.
has_log_to_apply() { ((offered < goal && offered <= stored && snapshotted <= stored)); }
# The first step ends at the store's height, so the node need not listen yet.
can_take_step() { ((listens || offered == 0)); }
is_still_catching_up() { ((isCatchingUp && (!listens || stored < goal && idle <= 5))); }
stays_behind() { ((listens && stored < committed && behindAge > 5)) && is_overdue "$idle" "$stallMax"; }

as_follower() {
  if is_finality_stuck || may_have_met_repeats; then as_stuck_follower; fi
  ((!isCalm)) || return 0
  find_goal
  if is_left_to_itself && has_log_to_apply && can_take_step; then choose apply_log
  elif ((isCutOff)); then is_still_catching_up || choose reconnect
  elif stays_behind && can_work && may_leave && { ! blocks_come || may_use_remedy; }; then
    choose end_behind "This member's store stays at block $stored, and its Raft log has block $logged."
  fi
}

# --- A member whose RPC has stopped answering

# node.md: The shutdown that hangs. A leader can lose the lead before its first block; then only its log tells that from an election.
hangs_in_shutdown() { [ "$role" = closed ] && ((hasProduced && quiet > shutdownMax || haltAge > shutdownMax)); }
# An elected member closes its RPC, and opens it again only when DA has answered.
waits_for_da_to_lead() { [ "$role:$da" = closed:bad ]; }
is_dispensable() { ((!votes)) || { ! waits_for_da_to_lead && may_leave; }; }

without_rpc() {
  if hangs_in_shutdown; then
    choose resign "This member has not answered for $quiet s; it hangs."
  elif [ "$hold" = none ] && [ "$disk" = bad ] && is_spare; then
    choose resign "This member leads, and its disk hangs or is full."
  elif ((quiet > silenceMax)) && is_dispensable; then
    choose resign "This member has not answered for $quiet s; it hangs."
  fi
}

# --- A member that starts. RPC opens when it has seen a leader (node.md: Start order).

# Every running peer is fit and has a shorter log, and they are a quorum with this member.
has_longest_log() { ((shorterPeers + 1 >= quorum && shorterPeers == voters)); }
awaits_first_election() { ((isPrimed && !isCutOff && !hadLeader && quorumAge < 12)); }
# A stale member that leads first is ended. So its starts take the two ways in turn, and the first start counts as 1.
is_odd_start() { ((failures % 2 == 1)); }

# Followers that run fetch no block by themselves. A member with a longer log would wait for them in vain as a follower; as a leader it
# gives them that log.
leads_first() {
  find_doubt
  [ -z "$doubt" ] && awaits_first_election && is_odd_start && has_longest_log
}

# A leader asks only the P2P peers that it had at its election, so a member connects before it votes. Its journal may not tell.
has_dialled_peers() { ((hasP2p || votesAge >= 4)); }
may_join() { ((isCutOff && (!isCatchingUp || logged == 0))); }
# A member that has just heard of a leader opens its RPC by itself.
lacks_leader() { ((abstains && (!hadLeader || ledAge > 5))); }
# No real leader will call soon: the member is cut off, a quorum has elected nobody, or it is alone with blocks to apply.
waits_in_vain() { ((isCutOff || isBehind && votesAge > 5)) || { ((votesAge > 1)) && has_quorum; }; }

before_rpc() {
  if ((!votes)); then
    if ((hasVoted && votesAge > silenceMax)) && [ "$disk" != bad ]; then choose resign "This member's Raft has not answered for $votesAge s; it hangs."
    elif ((!hasVoted && age > startMax)); then choose end "This member has not opened its Raft port in $startMax s."; fi
  elif is_overdue "$ledAge" "$peerWait" && [ "$da" != bad ] && may_leave; then
    choose end_stalled 'This member has a leader, and has not begun to follow.'
  elif ((isCutOff && !isPrimed)); then choose prime
  elif may_join; then ! has_dialled_peers || choose reconnect
  elif ((logged == 0)); then
    ((term != 1 || hasStood)) || choose stand_first
  elif lacks_leader && waits_in_vain && ! leads_first; then choose wake
  fi
}

# --- Elections

# evha itself has compared the stores of a new cluster, whose logs are empty.
is_known_sound() { ((isCompared && (isCalm || logged == 0))); }
is_taking_blocks() { (((stored < committed || !isLive && offered < goal) && idle < stallMax)); }
has_just_failed() { (((stalls > 0 || failures > failuresMax) && age < 10)); }

# Sets $absent to the reason for which the member stays out of elections, or to ''. A reason that only costs time has a limit,
# because this member may be the only one that can win.
decide_candidacy() {
  absent=
  [ "$hold" != none ] || return 0
  find_doubt
  find_goal
  if [[ $role == leader || $hold == level ]]; then absent=${doubt:-held}
  elif ! can_work && ((!isCalm && idle < peerWait)); then absent=cannot-work
  elif [[ $doubt == @(clock-ahead|block-ahead) ]]; then absent=$doubt
  elif [ "$clock" = other ] && ((isCalm || idle < peerWait)); then absent='clock-differs'
  elif ((isStateInDoubt)); then absent='state-in-doubt'
  elif is_known_sound; then return 0
  elif ((!hasAnswered)); then leads_first || absent=starts
  elif [ -n "$doubt" ]; then absent=$doubt
  # A follower that is elected while it waits for its peers makes no block (node.md: Silent stall).
  elif ((!listens || isCutOff)); then absent=starts
  elif is_taking_blocks; then absent=behind
  elif has_just_failed; then absent='has-failed'
  fi
}

# find_usual SURVEY: sets $isUsual to whether this member has the chain's settings. Those are what most members have; it breaks a tie.
find_usual() {
  local port isUnlike lead=1
  while read -r _ _ _ port _ isUnlike; do [ -z "$port" ] || lead=$((lead + (isUnlike ? -1 : 1))); done <<< "$1"
  isUsual=$((lead >= 0))
}

# choose_successor TERM SURVEY [FITNESS [SLACK]]: sets $successor to the peer that should follow the leader of that term, for whatever reason;
# to '' without a quorum or such a fit peer, or when an election has begun. A peer wins only if a quorum has no longer log; a leader that runs
# still sends it SLACK entries. A fit peer without a fault comes first, and among those the one that has read most of DA.
# A peer without the chain's settings is chosen only without FITNESS, when the leader goes in any case, and only after every other fit one.
choose_successor() {
  local isUsual isFit index itsTerm port isSound isUnlike other backers score best=0
  successor=
  find_usual "$2"
  while read -r isFit index itsTerm port isSound isUnlike; do
    [ -n "$port" ] || continue
    ((itsTerm <= $1)) || { successor='' && return; }
    backers=0
    while read -r _ other _; do [ -z "$other" ] || backers=$((backers + (other <= index + ${4:-0}))); done <<< "$2"
    score=$((1000 * (isFit && isSound) + 100 * isFit + backers))
    ((!isUnlike || !isUsual)) || score=$((50 * (isFit > 0) + backers)) isFit=0
    ((backers < quorum || isFit < ${3:-0} || score <= best)) || successor=$port best=$score
  done <<< "$2"
}
