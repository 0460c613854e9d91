# shellcheck shell=bash
# The member's settings: evnode.yaml, and over it the flags of the process $pid.
. print-config.sh
. config-values.sh

declare -A setting

# Sets $pid and $invocation of the unit's process; $pid is 0 without one.
read_main_pid() {
  { read -r pid && read -r invocation; } < <(systemctl show "$unit" --property=MainPID,InvocationID | sort -r | cut -d = -f 2)
  : "${pid:=0}"
}

# Prints `SECTION.KEY VALUE`; a later line wins.
list_settings() {
  print_config | config_values
  { [ -z "${pid:-}" ] || tr '\0' '\n' < "/proc/$pid/cmdline"; } | awk '
    key != "" && !/^-/ { print key, $0 }
    { key = "" }
    sub(/^--((evnode|rollkit)[.])?/, "") { if (sub(/=/, " ")) print; else print key = $0, "true" }'
}

# seconds_of DURATION [PARTS]: whole seconds of a duration of Go, or such parts of a second, rounded up; a day at most.
seconds_of() {
  TEXT=$1 awk -v parts="${2:-1}" 'BEGIN {
    for (text = ENVIRON["TEXT"]; match(text, /^[0-9.]+[a-z]+/); text = substr(text, RLENGTH + 1)) {
      part = substr(text, 1, RLENGTH)
      sum += (part + 0) * (part ~ /h$/ ? 3600 : part ~ /m$/ ? 60 : part ~ /[0-9.]s$/ ? 1 : part ~ /ms$/ ? 0.001 : 0)
    }
    printf "%d\n", sum "" ~ /^[0-9.]*$/ && sum < 86400 ? sum * parts + 0.999 : 86400 * parts
  }'
}

# Also sets $peers, $quorum, and $rank: the member's place in an order that all guards share.
read_settings() {
  local key value listed peer
  while read -r key value; do [[ ! $key =~ ^[a-z_.-]+$ ]] || setting[$key]=$value; done < <(list_settings)
  for key in raft.enable node.lazy_mode node.based_sequencer da.tx_signer.enabled; do ! is_on "${setting[$key]:-}" || setting[$key]=true; done
  peers=() rank=0
  IFS=, read -r -a listed <<< "${setting[raft.peers]:-}"
  for peer in "${listed[@]}"; do
    [[ $peer =~ @\[?([-.:0-9a-zA-Z]+)\]?:([0-9]{1,5})$ ]] || continue
    peer=${BASH_REMATCH[1]}/${BASH_REMATCH[2]}
    [ "$peer" != "$raftHost/$raftPort" ] || continue
    peers+=("$peer")
    [[ $peer > $raftHost/$raftPort ]] || rank=$((rank + 1))
  done
  quorum=$(((${#peers[@]} + 1) / 2 + 1))
}

# Sets $rest, the usual time between two blocks, and $blockWait, the longest one. $daBlock is the time between two blocks of DA.
read_pace() {
  daBlock=$(seconds_of "${setting[da.block_time]:-6s}")
  ((daBlock > 0)) || daBlock=6
  # A follower may poll DA once in that time, and it counts its included blocks as often.
  finalWait=$((daBlock > 6 ? 2 * daBlock + 3 : 15))
  # A follower has read all after a poll, a count and another poll. Its DA node may be a minute late.
  pausedMax=$((3 * daBlock + 60))
  # A leader submits once in its batch delay, and a submission takes a few blocks of DA.
  submitWait=$(seconds_of "${setting[da.batch_max_delay]:-0s}")
  submitWait=$(((submitWait > 0 ? submitWait : daBlock) + 5 * daBlock))
  scrapeWait=$(seconds_of "${setting[node.scrape_interval]:-1s}")
  rest=$(seconds_of "${setting[node.block_time]:-1s}")
  blockWait=$((5 * rest))
  [ "${setting[node.lazy_mode]:-}" = true ] || return 0
  rest=$(seconds_of "${setting[node.lazy_block_interval]:-1m}")
  blockWait=$((blockWait + 2 * rest))
}
