#!/bin/bash
# Lets a member without a leader apply its own Raft log up to block $goal, which must be committed.
# shellcheck disable=SC2034,SC2154 # The guard's files read the addresses, and set $stored.
raftDir=$1 raftHost=$2 raftPort=$3 rpcHost=$4 rpcPort=$5 goal=$6
. guard-node.sh
. guard-raft-log.sh
. guard-raft-port.sh
export LC_ALL=C
reached=0
# A node may wait 30 s for its peers (node.md: P2P wait).
while ((SECONDS < 45)); do
  if ask_height; then
    ((stored < goal)) || exit 0
    ((stored <= reached)) || reached=$stored SECONDS=0
    # The node holds 100 blocks that Raft delivers, and drops further ones.
    read -r index _ < <(raft_entries $((stored + 50 < goal ? stored + 50 : goal)) | tail -n 1)
    sleep 1
    lead_own_member '' "${index:-0}"
  else
    lead_own_member evha-guard 0
  fi
  sleep 0.3
done
exit 1
