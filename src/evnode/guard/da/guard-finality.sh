# shellcheck shell=bash
# What the guard observes of finality, and how it heals a DA-included height that has stopped (docs/dev/decisions/0015).
. guard-republish.sh
. guard-da.sh
. guard-pause-da.sh

begin_finality() {
  local height=''
  dueAt=$now includedAt=$now countedAt=0 searchedAt=0 askedTerm=0 settledTerm=0 hasIncluded=0 republishedAt=-999 pausedUntil=0
  submittedHeaders=0 headersAt=$now submittedBoth=0 bothAt=$now sentAt=$now dueSince=$now lastLag=999 readAllAt=-999 budgetTerm=0
  { read -r heals height < "$volatile/heals"; } 2>/dev/null
  healedAt=${height:-0}
  rm -f "$volatile"/{cause,search,da-blobs-*}
  end_da_pause
}

# count_submitted HEIGHT: headers and data are submitted up to that block. One quick submission does not make a slow DA fast.
count_submitted() {
  (($1 != submittedBoth)) || return 0
  sendTime=$((unsentAge > sendTime * 3 / 4 ? unsentAge : sendTime * 3 / 4))
  submittedBoth=$1 bothAt=$now sentAt=$now wasElectedUnsent=0
}

# The clock of a block runs from the moment at which both its header and its data count as submitted.
observe_counters() {
  local before=$included headersBefore=$submittedHeaders due
  ask_counter d && included=$number && ask_counter last-submitted-header-height && submittedHeaders=$number &&
    ask_counter last-submitted-data-height || return
  due=$((number < submittedHeaders ? number : submittedHeaders))
  # The node rests for its batch delay after each submission.
  isDaIdle=$((submittedHeaders >= stored || submittedHeaders > headersBefore && now - countedAt <= (daBlock > 3 ? 2 : 1)))
  ((submittedHeaders == headersBefore)) || headersAt=$now
  # The count of data passes empty blocks by itself.
  isDaLevel=$(((number == submittedHeaders || number >= stored - 1) && (isDaIdle || 2 * (now - headersAt) < daBlock)))
  count_submitted "$due"
  ((included == before)) || includedAt=$now cause=unknown settledTerm=$askedTerm isNewTerm=0 hasIncluded=$((countedAt > 0))
  countedAt=$now
  ((heals == 0 || included <= healedAt)) || { heals=0 && rm -f "$volatile/heals"; }
  ((included >= dueHeight)) || return 0
  # One long wait is a fault, and not the pace of DA.
  ((before >= dueHeight)) || readLag=$((now - dueSince < lastLag ? now - dueSince : lastLag)) lastLag=$((now - dueSince))
  hasReadDa=$((dueHeight > 0)) dueHeight=$((due < stored ? due : stored)) dueAt=$now dueSince=$bothAt
}

observe_cause() {
  local height='' found=unknown daHeight='' of=''
  if ((now - searchedAt >= (lateAge > 120 ? 60 : daBlock))) && every 0 search_da "$included" $((heals > 1)) "$hasIncluded"; then searchedAt=$now; fi
  { read -r height found daHeight < "$volatile/cause"; } 2>/dev/null
  [ "$height" = "$included" ] || found=unknown
  [ "$found" = "$cause" ] || cause=$found causeAt=$now
  causeAge=$((now - ${causeAt:-$now})) republishAge=$((now - republishedAt))
  [ "$cause" != repeated ] || note repeated "$now $((included + 1)) $daHeight"
  number_in "$volatile/walk" && walkTime=$number
  { read -r of publications _ < "$volatile/copies"; } 2>/dev/null
  [ "$of" = "$included" ] || publications=0
}

observe_finality() {
  if [ -e "/run/$pauseName" ]; then isDaPaused=1; else isDaPaused=$((now < pausedUntil)); fi
  lasts pausedAge "$isDaPaused"
  # Only a member that takes blocks learns what is submitted. A new copy needs time to be read.
  if ((!isLive || quiet > 0 || idle > rest + 5)) || is_running submit_copies; then dueAt=$now includedAt=$now
  elif ((isNewSecond && now - countedAt >= 2)) || { [ "$role" = leader ] && { ((isStopping)) || is_finality_stuck; }; }; then observe_counters; fi
  lateAge=$((included < dueHeight ? now - dueAt : 0)) finalIdle=$((now - includedAt)) headersAge=$((now - headersAt))
  if ((!isLive || isDaPaused || submittedBoth >= stored)) || [ -e "/run/$pauseName-stop" ]; then sentAt=$now; fi
  unsentAge=$((now - sentAt))
  # A member that has met a repeated header would be stuck as the leader too.
  if is_finality_late || [ "$cause" = repeated ]; then hasReadDa=0; fi
  if [ "$role" = leader ] && is_finality_stuck && has_healthy_successor; then lasts successorAge 1; else lasts successorAge 0; fi
  hasReadAll=0
  if [ "$role" = follower ]; then
    if has_read_all; then hasReadAll=1 readAllAt=$now; fi
    wasElectedUnread=$((now - readAllAt > 10)) wasElectedUnsent=$((unsentAge > submitWait))
  fi
  ((isNewSecond)) || return 0
  if [ "$role" = follower ]; then
    if ((lateAge > 0 && finalIdle > finalWait || behindAge > 5)) && ask_raft "$raftHost/$raftPort"; then askedTerm=$itsTerm isNewTerm=$((itsTerm != settledTerm)); fi
    if is_finality_stuck || may_have_met_repeats; then observe_cause; fi
  fi
  observe_budget
}

# A cure that does not help doubles the patience.
count_heal() {
  heals=$((heals < 8 ? heals + 1 : 7)) cause=unknown healedAt=$included dueAt=$now includedAt=$now
  note heals "$heals $healedAt"
}

republish() { ! is_running search_da && every 0 submit_copies "$included" $((heals > 1)) && cause=unknown republishedAt=$now republishAge=0; }

# A clean stop keeps what the node has read, and its next start reads the rest of DA again.
end_unread() {
  lower_da_start
  spend_remedy
  count_heal && end 10
}

# Sets $isPauseReal. Without a real pause the guard waits as long.
try_pause() {
  local daPauseMax=$((pausedMax + 20))
  read_node_environment
  if begin_da_pause; then isPauseReal=1; else isPauseReal=0 pausedUntil=$((now + daPauseMax)); fi
}

# Without a pause the hand-over still works more often than not. But the next leader may be stuck again, so no fault explains that one.
pause_da() {
  try_pause
  if ((isPauseReal)); then spend_remedy
  elif has_budget; then record_remedy 0
  else pausedUntil=0 && record_remedy 1; fi
}

resume_da() {
  end_da_pause
  pausedUntil=0
  count_heal
}

# A leader never reads DA, so it must follow again.
hand_over_for_finality() {
  close_intake
  give_lead $((2 + isPauseReal)) "This member was elected before it had read DA, so its DA-included height stays at $included. It gives the lead to a member that has read DA."
  holdsUsers=0
  resume_da
}
