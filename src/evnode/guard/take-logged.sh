#!/bin/bash
# Lets a member without a leader apply its own Raft log up to block $goal, which must be committed.
# shellcheck disable=SC2034,SC2154 # The guard's files read the addresses, and set $stored.
raftDir=$1 raftHost=$2 raftPort=$3 rpcHost=$4 rpcPort=$5 goal=$6 unit=$7
. guard-node.sh
. guard-raft-log.sh
. guard-raft-port.sh
. node-sentences.sh
export LC_ALL=C
# A node may wait 30 s for its peers (node.md: P2P wait), and loses what Raft delivers meanwhile.
listens() {
  ((SECONDS - ${openedAt:=$SECONDS} > 35)) ||
    grep -q "$saysSyncing" < <(journalctl -q -o cat "_SYSTEMD_INVOCATION_ID=$(systemctl show -p InvocationID --value -- "$unit")")
}
reached=0 roseAt=0 step=0
while ((SECONDS - roseAt < 50)); do
  if ask_height; then
    ((stored < goal)) || exit 0
    ((stored <= reached)) || reached=$stored roseAt=$SECONDS
    read -r index _ < <(raft_entries $((stored + step < goal ? stored + step : goal)) | tail -n 1)
    # The node holds 100 blocks that Raft delivers, and drops further ones.
    ((step > 0)) || ! listens || step=50
    sleep 1
    lead_own_member '' "${index:-0}"
  else
    lead_own_member evha-guard 0
  fi
  sleep 0.3
done
exit 1
