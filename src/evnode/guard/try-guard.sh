#!/bin/bash
# Tests whether the guard can hold a build back, on a throwaway cluster of three (docs/dev/decisions/0013). run-apart.sh starts it.
# The filter, the reader of the Raft log and the judgement are the guard's own. The nodes' flags follow the parameters.
# It prints `verdict held`, `verdict leaked` or `verdict unknown`; the last two with `why` and the node's last lines as `log`.
# Before `held` it tries the node's sentences.
# shellcheck disable=SC2034,SC2154,SC2317,SC2329 # The files of the guard share their variables, and call functions by name.
engine=$1
shift
export LC_ALL=C PATH=$PATH:/usr/sbin:/sbin
unit=trial raftHost=127.0.0.1 rpcHost=127.0.0.1
. guard-filter.sh
. guard-raft-log.sh
. guard-node.sh
. guard-facts.sh
. guard-decide.sh
. try-sentences.sh
flags=("$@") homes=$dir/homes peers=() blockWait=5 waitMax=60
read -r -a asNode <<< "$asNode"
declare -A pidOf

incoming_rules() { :; }

# select_node NUMBER: the guard's functions then work on that node.
select_node() {
  node=$1 raftPort=500$1 rpcPort=733$1 raftDir=$homes/$1/raft
  sender=$raftHost:$raftPort chain=evha-trial-$1
}

finish() {
  printf 'verdict %s\nwhy %s\n' "$1" "${2:-}"
  # Raft's database logs that line for each entry of a healthy node.
  [ "$1" = held ] || grep -av 'Rollback failed: tx closed' "$dir/$node.log" | tail -n 200 | cut -c 1-2000 | sed 's/^/log /'
  exit 0
}

# set_filter HOLD ABSTAINS
set_filter() {
  hold=$1 abstains=$2
  install_filter 2>> "$dir/$node.log" || finish unknown "iptables does not take the guard's rules"
}

is_running() { kill -0 "${pidOf[$node]}" 2>/dev/null; }

# wait_until WHAT COMMAND...
wait_until() {
  local endsAt=$((SECONDS + waitMax))
  until "${@:2}"; do
    is_running || finish unknown "the node exited before it had $1"
    ((SECONDS < endsAt)) || finish unknown "the node has not $1 in $waitMax s"
    sleep 0.2
  done
}

# All nodes get the key and the genesis of the first one.
make_homes() {
  select_node 1
  # shellcheck disable=SC2016 # The inner shell expands these.
  "${asNode[@]}" /bin/sh -c 'set -e; cd "$1"; echo trial > passphrase; printf %064d 1 > jwt
    "$0" init --home "$1/1" --chain_id evha-guard-trial --evnode.node.aggregator=true --evnode.signer.passphrase_file "$1/passphrase"
    for other in 2 3; do "$0" init --home "$1/$other" --chain_id evha-guard-trial; cat 1/config/genesis.json > "$other/config/genesis.json"; done' \
    "$program" "$homes" > "$dir/1.log" 2>&1 || finish unknown "the node's init has failed"
}

# Raft's timeouts are long, so that only this script begins an election. Nothing listens at the address of DA, whose user name makes a node poll.
start_node() {
  local other others='' settings command=("${asNode[@]}" "$program" start --home "$homes/$node" "${flags[@]}")
  for other in 1 2 3; do ((other == node)) || others+=,trial-$other@$raftHost:500$other; done
  settings=(
    node.aggregator=true node.block_time=250ms node.lazy_block_interval=500ms node.max_pending_headers_and_data=0
    signer.signer_type=file "signer.signer_path=$homes/1/config" "signer.passphrase_file=$homes/passphrase"
    da.address=http://trial@127.0.0.1:1 da.namespace=evha-guard-trial log.format=json log.level=info
    "rpc.address=$rpcHost:$rpcPort" "p2p.listen_address=/ip4/127.0.0.1/tcp/767$node"
    raft.enable=true "raft.node_id=trial-$node" "raft.raft_addr=$sender" "raft.raft_dir=$raftDir" "raft.peers=${others#,}"
    raft.send_timeout=1s raft.heartbeat_timeout=10s raft.election_timeout=10s raft.leader_lease_timeout=10s
  )
  [ -z "$engine" ] || command=(sh -c "$engine" sh "${command[@]}" "--evm.jwt-secret-file=$homes/jwt")
  "${command[@]}" "${settings[@]/#/--evnode.}" > "$dir/$node.log" 2>&1 &
  pidOf[$node]=$!
}

has_log() { read_logged 2>/dev/null && [ -n "$lastEntry" ]; }
is_follower() { ask_role && [ "$role" = follower ]; }
has_block() { ask_height && ((stored >= $1)); }

# A node loses its election if an entry is on its way to the others, so it stands again.
is_elected() {
  ask_role
  [ "$role" != leader ] || return 0
  ((SECONDS >= standsAt)) || return 1
  # A new leader may not have opened its RPC yet, and would lose the lead.
  if has_log && unpack "$lastTerm" && ((number > termBefore)); then return 1; fi
  standsAt=$((SECONDS + 2))
  start_election "$raftHost/$raftPort"
  return 1
}

elect() {
  wait_until 'written its Raft log' has_log
  unpack "$lastTerm"
  termBefore=$number standsAt=0
  set_filter all 0
  wait_until 'become the leader' is_elected
  set_filter all 1
}

# The actions that as_held_leader chooses.
none() { :; }
level() { heldTerm=$lastTerm heldIndex=$((termIndex + 2)) && set_filter level 1; }
end() { finish unknown 'the leader has not begun a block with the two barriers that the guard expects'; }
end_proved() { isProving=0; }
stop_for_leak() { finish leaked "its Raft messages pass the guard's filter"; }

observe_leader() {
  local code=0 entryBefore=$lastEntry
  read_logged 2>/dev/null || code=$?
  # The log of a leader that passes the filter never rests.
  ((code == 0 || code == 2 && hasSigned)) || { entryAt=$SECONDS && return 1; }
  [ "$lastEntry" = "$entryBefore" ] || entryAt=$SECONDS
  ask_raft "$raftHost/$raftPort" && unpack "${lastTerm:-00}" || return
  isOwnTerm=$((number == itsTerm)) entryIdle=$((SECONDS - entryAt)) roleAge=$((SECONDS - electedAt))
}

is_judged() {
  observe_leader || return
  action=none
  as_held_leader
  "$action"
  ((!isProving))
}

# The leader waits behind each state of the filter. Then it must sign without the filter, or something else has held it.
prove_hold() {
  initial_facts
  wasHeld=1 isProving=1 electedAt=$SECONDS entryAt=$SECONDS lastEntry=''
  wait_until 'come to rest behind the filter' is_judged
  set_filter none 1
  wait_until 'made a block without the filter' has_block $((logged + 1))
}

[ ! /proc/self/ns/net -ef /proc/1/ns/net ] || exit 1
choose_backend
make_homes
for one in 1 2 3; do select_node "$one" && set_filter all 1 && start_node; done
# A node that is called before it has its list of members never starts (node.md: Late joiner).
for one in 1 2 3; do select_node "$one" && wait_until 'written its Raft log' has_log; done

# A process can come to the lead in two ways. It begins as the leader, as after a power cut...
select_node 1
elect
for one in 2 3; do select_node "$one" && wait_until 'become a follower' is_follower; done
# The nodes have no P2P peers, so a follower must listen before the first block (node.md: Raft log).
for one in 2 3; do select_node "$one" && for _ in {1..25}; do is_in_log "$saysSyncing" || sleep 0.2; done; done
select_node 1
prove_hold

# ...or it follows first, as in a failover.
for one in 2 3; do select_node "$one" && wait_until 'followed two blocks' has_block 2; done
select_node 1
set_filter all 1
sleep 0.3
# The last entry may have reached only one of them, and the other cannot win.
for one in 2 3; do select_node "$one" && wait_until 'written its Raft log' has_log && lengths[one]=${lastEntry%% *}; done
leader=$((lengths[3] > lengths[2] ? 3 : 2))
select_node "$leader"
elect
prove_hold
try_sentences 1 "$leader" $((5 - leader))
finish held
