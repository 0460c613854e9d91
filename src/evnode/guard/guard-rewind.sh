# shellcheck shell=bash
# Takes a former leader's last block out of its execution client; Raft may have committed another (node.md: ev-reth).
# ev-reth goes back to no block of its own chain, but it changes to any other branch. So its head takes a detour over an empty block.
. guard-engine.sh

printf -v zeroHash 0x%064d 0
# The fee recipient that marks a detour: "evha".
printf -v detourMark 0x%040x 0x65766861

# forkchoice HASH [ATTRIBUTES]
forkchoice() {
  ask_engine engine_forkchoiceUpdatedV3 "{\"headBlockHash\":\"$1\",\"safeBlockHash\":\"$zeroHash\",\"finalizedBlockHash\":\"$zeroHash\"},${2:-null}" &&
    [[ $answer == *'"status":"VALID"'* ]]
}

# amend NAME VALUE: changes a field of $payload.
amend() { [[ $payload =~ \"$1\":\"[^\"]*\" ]] && payload=${payload/"${BASH_REMATCH[0]}"/\"$1\":\"$2\"}; }

# build_detour HASH: sets $payload to an empty sibling of that block. Its time lies ahead, so that no node can build on it.
# Its random value keeps two clients from having the same one, which the proxy would take for a commit.
build_detour() {
  local parent time gas root id random
  ask_engine eth_getBlockByHash "\"$1\",false" && field parentHash parent && field timestamp time && field gasLimit gas || return
  ask_engine eth_getBlockByHash "\"$parent\",false" && field stateRoot root || return
  printf -v number '%(%s)T' -1
  random=0x$(od -An -v -N 32 -tx1 /dev/urandom | tr -d ' \n')
  forkchoice "$parent" "{\"timestamp\":$(((time > number ? time : number) + 3600)),\"prevRandao\":\"$random\",\"suggestedFeeRecipient\":\"$detourMark\",
    \"withdrawals\":[],\"parentBeaconBlockRoot\":\"$zeroHash\",\"transactions\":[],\"gasLimit\":$((gas))}" && field payloadId id || return
  ask_engine engine_getPayloadV4 "\"$id\"" || ask_engine engine_getPayloadV5 "\"$id\"" || return
  [[ $answer =~ \"executionPayload\":(\{[^\}]*\}) ]] && payload=${BASH_REMATCH[1]} && amend stateRoot "$root"
}

# Sets $detour to the hash under which the client has accepted $payload. A refusal names the right hash. It names the right
# state root too, where system contracts change the state of an empty block.
submit_detour() {
  for _ in 1 2 3 4; do
    ask_engine engine_newPayloadV4 "$payload,[],\"$zeroHash\",[]" || return
    if [[ $answer == *'"status":"VALID"'* ]]; then field latestValidHash detour && return
    elif [[ $answer =~ state\ root:\ got\ (0x[0-9a-f]{64}) ]]; then amend stateRoot "${BASH_REMATCH[1]}"
    elif [[ $answer =~ block\ hash\ mismatch:\ want\ (0x[0-9a-f]{64}),\ got\ (0x[0-9a-f]{64}) ]]; then
      # One of the two is the hash that was sent.
      if [[ $payload == *"${BASH_REMATCH[1]}"* ]]; then amend blockHash "${BASH_REMATCH[2]}"; else amend blockHash "${BASH_REMATCH[1]}"; fi
    else return 1; fi
  done
  return 1
}

# rewind_client STORED: takes the client one block back if the store lacks its head, or if an interruption has left it on a detour.
# Sets $rewound to the number of that block, or to 0. The node executes the block again if Raft has committed it.
rewind_client() {
  local head parent miner
  rewound=0 answer=''
  make_engine_token && ask_engine eth_getBlockByNumber '"latest",false' && field number head && field parentHash parent && field miner miner || return
  ((head > $1 && head > 1)) || [ "$miner" = "$detourMark" ] || return 0
  rewound=$((head))
  rewind_to "$parent"
}

# rewind_to HASH: makes that older block the head.
rewind_to() {
  local parent=$1 payload detour
  build_detour "$parent" && submit_detour || return
  # A call without an answer may have moved the head too.
  forkchoice "$detour"
  # ev-reth takes the block for one of its own chain, and stays on the detour, until it has removed that block from its disk.
  for _ in {1..20}; do
    forkchoice "$parent" && ask_engine eth_getBlockByNumber '"latest",false' || return
    [[ $answer != *"\"hash\":\"$parent\""* ]] || return 0
    sleep 0.25
  done
  return 1
}
