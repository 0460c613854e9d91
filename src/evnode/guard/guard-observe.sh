# shellcheck shell=bash
# What the guard observes beside one process of the member. While blocks come it asks only for role and height.
# Whatever may hang runs in the background.
. node-sentences.sh
. journal.sh
. guard-node.sh
. guard-facts.sh
. guard-compare.sh
. guard-finality.sh
. guard-access.sh
. guard-pace.sh
. guard-clock.sh
. guard-queue.sh

declare -A jobPid jobAt since
# After so many blocks and so many calm seconds the chain runs well, and failed leaders are forgotten. So many of them double a wait.
goodBlocks=20 goodSeconds=20 failedLeadersMax=4

# The id of a job that has ended may belong to another process by now. It may also be a zombie for long: when a short `read -t`
# expires before it has begun, Bash 5.2 blocks arbitrary signals from then on, such as SIGCHLD.
is_running() {
  local status parent
  { read -r _ _ status parent _ < "/proc/${jobPid[$1]:-none}/stat"; } 2>/dev/null && [[ $parent == "$$" && $status != Z ]]
}

# every SECONDS COMMAND...: in the background, and never twice at once.
every() {
  if is_running "$2" || ((now - ${jobAt[$2]:--999} < $1)); then return 1; fi
  "${@:2}" &
  jobPid[$2]=$! jobAt[$2]=$now
  # Bash would keep a record of each ended job.
  disown -a
}

# lasts FACT IS_TRUE: sets the fact to the seconds for which the condition has held.
lasts() {
  (($2)) || since[$1]=
  (($2 == 0)) || : "${since[$1]:=$now}"
  printf -v "$1" %d $((now - ${since[$1]:-$now}))
}

# exists FACT FILE
exists() { if [ -e "$volatile/$2" ]; then printf -v "$1" 1; else printf -v "$1" 0; fi; }

# has_logged PATTERN LINES [OPTION]
has_logged() { grep -qE "$1" < <(journal -q -o cat -n "$2" "${@:3}" "_SYSTEMD_INVOCATION_ID=$invocation" 2>/dev/null); }

# It writes no file, because copies of the store are compared file by file.
probe_disk() {
  local dirs=("$raftDir/." "$home/data/.") began ended
  read -r began _ < /proc/uptime
  touch -c -a -- "${dirs[@]}" && sync -d -- "${dirs[@]}" && ! stat -f -c %a -- "${dirs[@]}" | grep -qx 0 || { note disk bad; return; }
  read -r ended _ < /proc/uptime
  # In hundredths of a second. A block needs three syncs.
  if ((10#${ended/./} - 10#${began/./} < 30)); then note disk ok; else note disk slow; fi
}

# Any answer will do. curl exits 7, 28, 52 or 56 without one.
probe_client() {
  curl -q -s -g -m 3 -o /dev/null --proto =http,https -H 'Content-Type: application/json' \
    -d '{"jsonrpc":"2.0","id":1,"method":"eth_blockNumber","params":[]}' -K - < <(curl_option url "${setting[evm.eth-url]:-http://localhost:8545}")
  case $? in 0) note client ok ;; 7 | 28 | 52 | 56) note client bad ;; *) note client unknown ;; esac
}

probe_peers() { survey_peers > "$volatile/peers.new" && mv -f "$volatile/peers.new" "$volatile/peers"; }

# Raft's own rule: a leader's log is committed when a quorum has an entry of its term.
probe_commit() {
  local count=1
  while ((count < quorum)) && read -r _; do count=$((count + 1)); done < <(peers_with_entry "$termIndex" "$term" 2>/dev/null)
  ((count < quorum)) || note committed "$blockEntryName"
}

observe_store() {
  local before=$stored
  ask_height || return
  ((stored > before)) || return 0
  roseAt=$now
  : "${firstStored:=$stored}"
  [ "$hold" != none ] || ((before == 0)) || hasProduced=1
  ((before == 0)) || listens=1 rises=$((rises + 1))
  if ((hasProduced)) || { ((before > 0)) && [[ $blockTime > $beganTime ]]; }; then isLive=1; fi
  ((stored <= highest && !isLive)) || highest=$stored
  observe_pace
}

observe_log() {
  local before=$logged entryBefore=$lastEntry proved='' code=0
  if [[ $role == leader && $hold != none ]] || ((!isLogRead)) || [ ! "$volatile/log-read" -nt "$raftDir/raft-log.db" ]; then
    echo > "$volatile/log-read"
    read_logged 2>/dev/null || code=$?
    # A follower's log changes all the time, and a page is reused only two writes later.
    isLogRead=$((code == 0 || code == 2)) isLogSteady=$((code == 0))
    ((isLogRead)) || logged=$before lastEntry=$entryBefore
    [[ -z $entryBefore || $lastEntry == "$entryBefore" ]] || entryAt=$now hadLeader=1
    # After a calm time the log has changed at some point, and the store tells when.
    if [ -n "$entryBefore" ] && ((logged != before)); then loggedAt=$((now - logReadAt > 3 && stored + 1 >= logged ? roseAt : now)); fi
  fi
  logReadAt=$now
  { read -r proved < "$volatile/committed"; } 2>/dev/null
  [[ -z $proved || $proved != "$blockEntryName" ]] || committed=$logged
}

# The store only rises, so it is asked after the log. The role is asked between two readings of the same term.
observe_term() {
  isOwnTerm=0
  observe_log
  # The log of a leader that passes the filter never rests.
  ((isLogSteady || isLogRead && hasSigned)) && observe_store && ask_role && [ "$role" = leader ] && ask_raft "$raftHost/$raftPort" || return
  unpack "${lastTerm:-00}"
  ((number == itsTerm)) || return
  isOwnTerm=1 term=$itsTerm ledTerm=$itsTerm
  # An elected follower may give the lead away and win it again. Only a process whose leader's part runs exits with the lead.
  if ((runsAsLeader || barriers > 0)) || has_logged "$saysLeading" 200; then runsAsLeader=1; fi
  ((stored >= logged || committed >= logged || termIndex == 0)) || every 0 probe_commit
  number_in "$volatile/prove"
  isProving=$((isProving || number > now))
}

# The settings with `mustAgree` in settings.ts. The process reports da.namespace and da.data_namespace itself, in one spelling.
observe_agreed() {
  local namespaces
  ask /evnode.v1.ConfigService/GetNamespace '{}' && namespaces=$(grep -oE '[0-9a-f]{58}' <<< "$answer") || return
  read -r number _ < <(cksum <<< "$namespaces ${setting[da.forced_inclusion_namespace]:-} $([ "${setting[node.based_sequencer]:-}" != true ] || echo based)") &&
    printf -v agreed %08x "$number"
}

observe_peers() {
  local survey isUsual isFit index isSound isUnlike ownIndex=${lastEntry%% *} soundFinal=0 soundRead=0
  every $((idle > 60 ? 5 : 2)) probe_peers
  voters=0 fitPeers=0 departingPeers=0 soundPeers=0 finalPeers=0 readPeers=0 shorterPeers=0
  [ -e "$volatile/peers" ] || return 0
  read -r -d '' survey < "$volatile/peers"
  find_usual "$survey"
  while read -r isFit index _ _ isSound isUnlike; do
    [ -n "$index" ] || continue
    shorterPeers=$((shorterPeers + (isFit && index < ${ownIndex:-0})))
    # While blocks come, a peer with a much shorter log is one that the leader does not reach.
    ((logIdle > 5 || index + 300 > ${ownIndex:-0})) || continue
    ((voters++, fitPeers += isFit > 0))
    if ((isUnlike && isUsual)); then ((departingPeers += isFit > 0))
    else ((finalPeers += isFit > 1, readPeers += isFit > 2, soundPeers += isSound && isFit > 0, soundFinal += isSound && isFit > 1, soundRead += isSound && isFit > 2)); fi
  done <<< "$survey"
  # A hand-over waits for a sound peer that reads DA, although one with a fault has read all first.
  ((soundFinal == 0)) || readPeers=$soundRead
  printf -v number '%(%s)T' -1
  isTurn=$((number / 2 % (4 * (${#peers[@]} + 1)) == 4 * rank))
}

observe_needs() {
  local need pause=10
  [ "$hold" != none ] || ((idle < 2)) || pause=2
  ((idle < 2 && slowAge < 10)) && [[ $disk != bad && $disk != slow ]] || every "$pause" probe_disk
  [ "$state" = own ] || every $((idle == 1 || idle == 2 ? 1 : pause)) probe_client
  # A pause also refuses the guard where the node runs as root.
  [[ -e /run/$pauseName || -e /run/$pauseName-stop ]] || { every 10 probe_da; [ "$da" != ok ] || every 60 probe_account; }
  for need in disk client da; do { read -r "${need?}" < "$volatile/$need"; } 2>/dev/null; done
  if is_running probe_disk && ((now - ${jobAt[probe_disk]:-0} > 4)); then disk=bad; fi
  observe_fault
}

# Only a line of its log shows that the node listens to Raft. Without such lines a member that lacks blocks sits out its wait for peers.
observe_listening() {
  ((isLogged)) || ! has_logged "$saysFollowing" all || isLogged=1
  if ((!wasHeld || now - openedAt > (isLogged ? 2 * peerWait : stored < committed ? peerWait : 5))) || has_logged "$saysSyncing" all; then listens=1 roseAt=$now; fi
}

# Guards share no record, but each Raft log shows how the last leaders have ended. It is read once for each block that is late.
observe_failed_leaders() {
  ((idle > 1 && logged > ${lateBlock:-0})) || return 0
  lateBlock=$logged
  number=$(raft_entries $((logged - goodBlocks)) 2>/dev/null | count_unfinished "$lastTerm")
  ((number <= failedLeaders)) || failedLeaders=$((number < failedLeadersMax ? number : failedLeadersMax))
}

observe_stall() {
  local before=$submitted pendingMax=${setting[node.max_pending_headers_and_data]:-0}
  observe_failed_leaders
  ask_submitted && count_submitted "$submitted"
  waitsForDa=0 waitsForKms=0 hasFollowerRpc=0
  if [[ $pendingMax =~ ^[1-9][0-9]{0,17}$ ]] && ((stored - submitted >= pendingMax)); then waitsForDa=1; fi
  if lacks_da; then lasts aloneWithoutDa $((fitPeers > 0 && submitted == before)); else lasts aloneWithoutDa 0; fi
  # Its wait begins anew when DA is back.
  if ((idle > stallMax)) && { ((waitsForDa)) || [ "$da" = bad ]; }; then roseAt=$((now - 6)); fi
  if [ "${setting[signer.signer_type]:-}" = kms ] && ((barriers > 1)) && ! has_logged 'AccessDenied|PermissionDenied|Unauthenticated|ExpiredToken|UnrecognizedClient' 20; then
    waitsForKms=1
  fi
  # node.md: Silent stall
  if ((!hasProduced && idle >= 6)) && ask /health/ready && [[ $answer == *"$saysNotExecuting"* ]]; then hasFollowerRpc=1; fi
}

observe_own_raft() {
  local before=$votes
  votes=0
  if { ((hasVoted)) || accepts "$raftHost/$raftPort"; } && ask_raft "$raftHost/$raftPort"; then votes=1 hasVoted=1 term=$itsTerm; fi
  ((votes == before)) || votesAt=$now
  if ((isPrimed && isCutOff && !hasP2p)) && has_logged "$saysRaftStarted" all; then hasP2p=1; fi
}

observe_shutdown() {
  if [ "$role" = closed ] && ((hasAnswered && !isHalting)) && has_logged "$saysHalting" 200; then isHalting=1; fi
  lasts haltAge "$isHalting"
}

observe_log_and_peers() {
  observe_log
  logIdle=$((now - loggedAt))
  if ((hasAnswered || hasVoted && logged > 0)); then observe_peers; fi
}

observe_trouble() {
  observe_log_and_peers
  case $role in
    leader) [ "$hold" != none ] || observe_stall ;;
    follower) ((listens)) || observe_listening ;;
    *)
      observe_shutdown
      observe_own_raft
      ;;
  esac
}

# The file `compared` has the time of the last confirmation. A comparison and the operator leave it empty.
observe_comparison() {
  exists isCompared compared
  number_in "$volatile/compared"
  if ((isCompared && number == 0)) || hears_leader; then isCompared=1 number=$now && note compared "$now"; fi
  comparedAge=$((now - number))
  if ((isCompared)) && has_comparison_lapsed; then isCompared=0 && rm -f "$volatile/compared"; fi
  # A comparison writes this file first, so it is read last.
  exists isDaRead on-da
  number_in "$volatile/on-da"
  onDa=$number
  ((isLive && idle == 0 || onDa <= highest)) || highest=$onDa
  if [ "$role" = follower ] && should_compare && every 3 compare_with_da "$logged"; then hasForgotten=0; fi
}

observe_each_second() {
  local wasCalm=$isCalm
  ((quiet > 0)) || observe_store
  [[ -n $agreed || $role:$hold != @(follower:all|leader:none) ]] || observe_agreed
  idle=$((now - roseAt))
  observe_needs
  isCalm=$((isLive && idle <= rest + 1 && quiet == 0 && !isCutOff))
  if [ "$hold" = none ] && { ! can_work || lacks_da; }; then isCalm=0; fi
  ((!isCalm || wasCalm)) || { hasFollowerRpc=0 && lasts aloneWithoutDa 0; }
  lasts calmAge "$isCalm"
  ((calmAge < goodSeconds)) || failedLeaders=0
  if ((!isCalm)); then observe_trouble
  elif is_finality_late || ((isDaPaused || isStopping || 2 * slowAge >= slowMax || 4 * comparedAge > comparedMax)); then observe_log_and_peers
  else
    voters=0 fitPeers=0 departingPeers=0 soundPeers=0 finalPeers=0 readPeers=0
    [ ! -e "$volatile/peers" ] || rm -f "$volatile/peers"
  fi
  exists isStateInDoubt doubt
  observe_comparison
  lasts behindAge $((!isCalm && stored < committed))
  read_admitted
}

observe() {
  ask_role
  if [[ $role == leader || $role == follower ]]; then
    ((hasAnswered)) || hasAnswered=1 openedAt=$now observedAt=0
    answeredAt=$now
  fi
  quiet=$((now - answeredAt)) isNewSecond=$((now != observedAt)) observedAt=$now
  if ((isNewSecond)); then observe_each_second
  # An election may wait for this port.
  elif ((!hasVoted && !hasAnswered)); then observe_own_raft; fi
  if [[ $role == leader && $hold != none ]]; then observe_term; fi
  case $role in leader) lasts roleAge 1 ;; follower) lasts roleAge 0 ;; esac
  exists hasSuccessor successor
  number_in "$volatile/stops"
  ((number > 0)) || number=$leavesAt
  isStopping=$((number > 0)) stopsIn=$((number - now))
  lasts quorumAge $((votes && !isCutOff && voters + 1 >= quorum))
  lasts ledAge "$hadLeader"
  age=$((now - beganAt)) idle=$((now - roseAt)) entryIdle=$((now - entryAt)) votesAge=$((now - votesAt))
  observe_finality
  observe_clock
  ((!isNewSecond)) || observe_claims
}

begin_observing() {
  initial_facts
  beganAt=$now roseAt=$now answeredAt=$now entryAt=$now votesAt=$now logReadAt=$now loggedAt=-99999 observedAt=0
  lastEntry='' firstStored='' rises=0 submitted=0 ledTerm=0
  TZ=UTC printf -v beganTime '%(%FT%T)T' -1
  rm -f "$volatile"/{disk,client,da,peers,claimant}
  exists wasHeld held
  exists isBehind behind
  read_highest
  number_in "$volatile/stalls" && stalls=$number
  number_in "$volatile/failures" && failures=$number
  begin_finality
  begin_pace
  begin_clock
}
