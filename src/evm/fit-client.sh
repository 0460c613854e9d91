#!/bin/bash
# Takes an execution client back to the store of its stopped node, with the guard's rewind. Prints each block that it took out.
# $own is the height of the store that drove the client: a head above it may be a block that Raft never committed.
# No block above $target stays. $notes remembers the result, because a client that is restarted may have its old head again.
# A command after the parameters asks the store for its height, which then takes the place of both.
# shellcheck disable=SC2034,SC2154 # guard-rewind.sh shares these variables.
url=$1 secret=$2 notes=$3 own=$4 target=$5 seconds=$6
shift 6
set -u
export LC_ALL=C
declare -A setting=([evm.engine-url]=$url [evm.jwt-secret-file]=$secret)
pid=$$ answer=''
. guard-rewind.sh
. node-sentences.sh

give_up() { echo "$1: ${answer:0:300}" | tr '\n' ' ' >&2; exit 1; }
is_noted() { grep -qsx "$1 $hash" "$notes"; }

read_block() { { field number top && field hash hash && field parentHash below && field miner maker; } || give_up 'a block cannot be read'; }
fits() { ((top <= target)) && [ "$maker" != "$detourMark" ] && ! is_noted out && { ((top <= own)) || is_noted good; }; }

read_head() {
  make_engine_token || { answer=$secret && give_up 'the JWT secret cannot be read'; }
  until ask_engine eth_getBlockByNumber '"latest",false'; do
    ((SECONDS < seconds)) || give_up 'its Engine API does not answer'
    sleep 0.5
  done
  read_block
}

# Goes down to the highest block that fits, and notes those above it. A detour needs a block below that one.
find_fitting() {
  while ((top > 1)) && ! fits; do
    ((top - target <= 1024)) || { answer=$((top)) && give_up "its head is more than 1024 blocks above block $target"; }
    mkdir -p "${notes%/*}"
    printf 'out %s\ngood %s\n' "$hash" "$below" >> "$notes" || exit
    [ "$maker" = "$detourMark" ] || removed[top]=1
    make_engine_token && ask_engine eth_getBlockByHash "\"$below\",false"
    read_block
  done
  sync "$notes"
}

# Opening a store takes time, so it is asked only if the client may be ahead. A running node holds its lock, and keeps its client.
if (($# > 0)) && read_head && ((top > own)); then
  [[ $("$@" 2>&1) =~ $saysHeight ]] || exit 0
  own=${BASH_REMATCH[1]} target=${BASH_REMATCH[1]}
fi

removed=() tries=0
while read_head && ((top > 1)) && ! fits; do
  ((tries++ < 3)) || { answer=$refusal && give_up "it does not go back from block $((top))"; }
  find_fitting
  # One rewind for all blocks: ev-reth has crashed at a second one that followed at once.
  if rewind_to "$hash"; then break; fi
  # If the client has stayed on the detour, the next round goes one block lower, which the node executes again.
  refusal=$answer
done
for top in "${!removed[@]}"; do echo "$top"; done
