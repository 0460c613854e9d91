# shellcheck shell=bash
# What the guard tells the Raft ports of its member and of the others (node.md: Raft wire). A port is HOST/PORT.

# The filter of a member that should not lead refuses a request with any of these senders. One whose included height is late
# refuses the last two, and one that has not read all that is submitted refuses the last.
fitQuestion=evha-fit finalQuestion=evha-fit-da readQuestion=evha-fit-da-all
# That of a member with a lasting fault refuses this one.
soundQuestion=evha-sound
# This one ends with the sender's $agreed, and the filter of a member with another one refuses it. A longer name would pass that filter.
agreedQuestion=evha-as=
# This one ends with a time, and the filter of a member with another time refuses it.
clockQuestion=evha-at=
# That of a member which wants the lead back refuses this one.
queueQuestion=evha-queue
packedNumber='([0-7].|cc..|cd....|ce.{8}|cf.{16})'

# packed NUMBER: prints its msgpack in hex.
packed() {
  if (($1 < 128)); then printf %02x "$1"
  elif (($1 < 1 << 8)); then printf cc%02x "$1"
  elif (($1 < 1 << 16)); then printf cd%04x "$1"
  elif (($1 < 1 << 32)); then printf ce%08x "$1"
  else printf cf%016x "$1"; fi
}

# unpack HEX: sets $number.
unpack() { if ((${#1} > 2)); then number=$((16#${1:2})); else number=$((16#$1)); fi; }

# raft_request PORT KIND SENDER [KEY NUMBER]...: sets $reply to the answer in hex.
raft_request() {
  local port=$1 bytes name digits at
  printf -v name '\\x%x%s' $((0xa0 + ${#3})) "$3"
  printf -v bytes '\\x%02x\\x%x\\xa4Addr%s\\xa2ID%s\\xafProtocolVersion\\x03' "$2" $((0x83 + ($# - 3) / 2)) "$name" "$name"
  shift 3
  while (($# > 0)); do
    printf -v bytes '%s\\x%x%s\\xcf' "$bytes" $((0xa0 + ${#1})) "$1"
    printf -v digits %016x "$2"
    for ((at = 0; at < 16; at += 2)); do bytes+=\\x${digits:at:2}; done
    shift 2
  done
  # shellcheck disable=SC2016 # The inner shell expands these.
  reply=$(timeout 2 bash -c 'exec 3<> "/dev/tcp/$0" && printf %b "$1" >&3 && exec dd bs=1024 count=1 status=none <&3' "$port" "$bytes" 2>/dev/null |
    od -An -v -tx1 -w1024)
  reply=${reply// /}
  [ -n "$reply" ]
}

# ask_raft PORT [SENDER]: sets $itsTerm and $itsLastIndex. A request of term 0 changes nothing.
ask_raft() {
  raft_request "$1" 0 "${2:-evha-guard}" Term 0 && [[ $reply =~ a74c6173744c6f67$packedNumber.*a45465726d$packedNumber$ ]] || return 1
  unpack "${BASH_REMATCH[1]}" && itsLastIndex=$number
  unpack "${BASH_REMATCH[2]}" && itsTerm=$number
}

# lead_own_member SENDER INDEX: the member follows SENDER, and applies its log up to INDEX. A member that follows somebody refuses its vote.
lead_own_member() { ask_raft "$raftHost/$raftPort" && raft_request "$raftHost/$raftPort" 0 "$1" LeaderCommitIndex "$2" Term "$itsTerm"; }

# start_election PORT: that member stands at once, and the others vote although they know a leader.
start_election() { raft_request "$1" 3 evha-guard; }

# Prints `IS_FIT LAST_INDEX TERM PORT IS_SOUND IS_UNLIKE` for each peer, as the answers come. IS_FIT counts the first three questions that it does not refuse.
survey_peers() {
  local peer isFit isSound=0 isUnlike=0 began=$SECONDS questions=(evha-guard "$fitQuestion" "$finalQuestion" "$readQuestion")
  for peer in "${peers[@]}"; do
    for isFit in 3 2 1 0; do
      # A refusal comes at once. A peer that has kept silent gets only the last question.
      ((isFit == 0 || SECONDS - began < 2)) || continue
      ask_raft "$peer" "${questions[isFit]}" || continue
      if ((isFit > 0)) && ask_raft "$peer" "$soundQuestion"; then isSound=1; fi
      [ -z "${agreed:-}" ] || ask_raft "$peer" "$agreedQuestion$agreed" || isUnlike=1
      echo "$isFit $itsLastIndex $itsTerm $peer $isSound $isUnlike" && break
    done &
  done
  wait
}

# Sets $survey to those lines. Once NUMBER peers have answered, a lost host is not waited for.
survey_at_once() {
  local line count=0 wait=2
  survey=
  while read -r -t "$wait" line; do
    survey+=$line$'\n'
    ((++count < $1)) || wait=0.1
  done < <(survey_peers 2>/dev/null)
}

# peers_with_entry INDEX TERM: prints a line for each peer that has this entry and is still in that term. Only that term's leader may ask.
peers_with_entry() {
  local peer
  for peer in "${peers[@]}"; do
    { raft_request "$peer" 0 evha-guard PrevLogEntry "$1" PrevLogTerm "$2" Term "$2" && [[ $reply == *a753756363657373c3* ]] && echo "$peer"; } &
  done
  wait
}
