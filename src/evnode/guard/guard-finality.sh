# shellcheck shell=bash
# What the guard observes of finality, and how it heals a DA-included height that has stopped (docs/dev/decisions/0015).
. guard-republish.sh
. guard-pause-da.sh

# The hash of a block without transactions, and the most blocks that a leader gets to empty its queue.
emptyData=bjQLnP+zepicpUTmu3gKLHiQHT+zNzh2hRGjBhevoB0= sealedMax=6

begin_finality() {
  local height=''
  dueHeight=0 dueAt=$now includedAt=$now countedAt=0 submittedHeaders=0 searchedAt=0 pauser=none askedTerm=0 settledTerm=0
  { read -r heals height < "$volatile/heals"; } 2>/dev/null
  healedAt=${height:-0}
  rm -f "$volatile"/{cause,da-blobs-*}
}

# The clock of a block runs from the moment at which both its header and its data count as submitted.
observe_counters() {
  local before=$included headersBefore=$submittedHeaders due
  ask_counter d && included=$number && ask_counter last-submitted-header-height && submittedHeaders=$number &&
    ask_counter last-submitted-data-height || return
  due=$((number < submittedHeaders ? number : submittedHeaders))
  # The node rests for its batch delay after each submission.
  isDaIdle=$((submittedHeaders >= stored || submittedHeaders > headersBefore && now - countedAt <= 1)) countedAt=$now
  ((included == before)) || includedAt=$now cause=unknown settledTerm=$askedTerm isNewTerm=0
  ((heals == 0 || included <= healedAt)) || { heals=0 && rm -f "$volatile/heals"; }
  ((included >= dueHeight)) || return 0
  hasReadDa=$((dueHeight > 0)) dueHeight=$((due < stored ? due : stored)) dueAt=$now
}

observe_cause() {
  local height='' found=unknown place=''
  if ((now - searchedAt >= (lateAge > 120 ? 60 : daBlock))) && every 0 search_da "$included" $((heals > 1)); then searchedAt=$now; fi
  { read -r height found place < "$volatile/cause"; } 2>/dev/null
  [ "$height" = "$included" ] || found=unknown
  [ "$found" = "$cause" ] || cause=$found causeAt=$now
  causeAge=$((now - ${causeAt:-$now}))
  [ "$cause" != repeated ] || note repeated "$now $((included + 1)) $place"
}

observe_finality() {
  if [ -e "/proc/$pauser" ]; then isDaPaused=1; else isDaPaused=0 pauser=none; fi
  lasts pausedAge "$isDaPaused"
  # Only a member that takes blocks learns what is submitted. A new copy needs time to be read.
  if ((!isLive || quiet > 0 || idle > rest + 5)) || is_running submit_copies; then dueAt=$now includedAt=$now
  elif ((isNewSecond && now - countedAt >= 2)) || { [ "$role" = leader ] && is_finality_stuck; }; then observe_counters; fi
  lateAge=$((included < dueHeight ? now - dueAt : 0)) finalIdle=$((now - includedAt))
  # A member that has met a repeated header would be stuck as the leader too.
  if ((lateAge > finalWait)) || [ "$cause" = repeated ]; then hasReadDa=0; fi
  ((isNewSecond)) && [ "$role" = follower ] || return 0
  if ((!isNewTerm && lateAge > 0 && finalIdle > finalWait)) && ask_raft "$raftHost/$raftPort"; then askedTerm=$itsTerm isNewTerm=$((itsTerm != settledTerm)); fi
  if is_finality_stuck || may_have_met_repeats; then observe_cause; fi
}

# A cure that does not help doubles the patience.
count_heal() {
  heals=$((heals < 8 ? heals + 1 : 7)) cause=unknown healedAt=$included dueAt=$now includedAt=$now
  note heals "$heals $healedAt"
}

republish() { every 0 submit_copies "$included" $((heals / 2)) && count_heal; }

# A clean stop keeps what the node has read, and its next start reads the rest of DA again.
end_unread() {
  lower_da_start
  count_heal && end 10
}

# Without a pause the hand-over still works more often than not.
pause_da() {
  read_node_environment
  begin_da_pause || { sleep "$daPauseMax" & pauser=$!; }
}

resume_da() {
  kill "$pauser" 2>/dev/null
  count_heal
}

# Waits until the node has put every transaction that it has accepted into a block (node.md: Queue).
seal() {
  local before until
  tick 1
  tick "$(seconds_of "${setting[node.scrape_interval]:-1s}")"
  for ((blocks = 0; blocks < sealedMax; blocks++)); do
    ask_height && before=$stored until=$((now + 2 * $(seconds_of "${setting[node.block_time]:-1s}") + 1)) || return
    while ask_height && ((stored == before && now <= until)); do tick 0.05 && note status "$now $stored -"; done
    ((stored > before)) && ask /evnode.v1.StoreService/GetBlock "{\"height\":\"$stored\"}" && [[ $answer != *"$emptyData"* ]] || return 0
  done
}

# A leader never reads DA, so it must follow again. The proxies hold requests meanwhile; an execution client keeps its pool anyway.
hand_over_for_finality() {
  local blocks
  if [ "$state" = own ]; then holdsUsers=1 && keep_filter && seal; fi
  survey_at_once ${#peers[@]}
  if (($(grep -c . <<< "$survey") >= quorum)) && [[ $'\n'$survey =~ $'\n'2\ [0-9]+\ [0-9]+\ ([^$'\n']+) ]]; then
    echo "${BASH_REMATCH[1]}" > "$volatile/successor"
    say "This member was elected before it had read DA, so its DA-included height stays at $included. It gives the lead to a member that has read DA."
    hand_over
    tick 1
  fi
  holdsUsers=0
  resume_da
}
