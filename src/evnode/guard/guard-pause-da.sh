# shellcheck shell=bash
# Keeps a producer from submitting to DA for a moment before it stops; it goes on making blocks. Its successor then repeats no header,
# and has had time to read all that was submitted (docs/dev/decisions/0015).
. guard-da.sh

daPauseMax=60

# Adds rules that refuse the connections of the node's user to DA. A dropped request would be sent when the pause ends.
add_da_pause() {
  local family address
  for family in $families; do
    {
      printf '*filter\n:%s - [0:0]\n-I OUTPUT -j %s\n' "$pauseChain" "$pauseChain"
      for address in $daAddresses; do
        if is_of "$family" "$address"; then echo "-A $pauseChain -p tcp -d $address --dport $daPort -m owner --uid-owner $nodeUser $reset"; fi
      done
      echo COMMIT
    } | "$family$backend-restore" -w 5 --noflush || return
  done
}

lift_da_pause() {
  local family
  for family in $families; do
    "$family$backend" -w 5 -D OUTPUT -j "$pauseChain"
    "$family$backend" -w 5 -F "$pauseChain" && "$family$backend" -w 5 -X "$pauseChain"
  done
} 2>/dev/null

# Sets $daAddresses and $daPort to where the node connects.
locate_da() {
  read_da_route
  [[ ${daProxy:-$daUrl} =~ ^((https?)://)?([^/@]*@)?(\[([0-9a-fA-F:]+)\]|([^:/]+))(:([0-9]{1,5}))? ]] || return
  daPort=${BASH_REMATCH[8]}
  [ -n "$daPort" ] || { [ "${BASH_REMATCH[2]}" = https ] && daPort=443; } || daPort=80
  daAddresses=$(timeout 2 getent ahosts "${BASH_REMATCH[5]}${BASH_REMATCH[6]}" | cut -d ' ' -f 1 | sort -u)
  [ -n "$daAddresses" ]
}

# One process adds the rules and removes them, so none is left when its caller dies. It prints its id once they stand.
keep_da_paused() {
  trap lift_da_pause EXIT
  add_da_pause && echo $$ || return
  while [ -e "/proc/$pid" ] && ((SECONDS < daPauseMax)); do sleep 0.1; done
}

# The pause ends with the node's process, and after $daPauseMax seconds. Sets $pauser to the process that ends it, also at SIGTERM.
# It fails where a pause would miss the node, would hit another member too, or would stop the blocks.
begin_da_pause() {
  local nodeUser daPort daAddresses pauseChain=evha-da-$$-$RANDOM pendingMax=${setting[node.max_pending_headers_and_data]:-0}
  # A single sequencer runs in its operator's own container, which has a network of its own.
  [[ $nodePid == "$pid" || ${setting[raft.enable]:-} == true ]] && [ "/proc/$nodePid/ns/net" -ef /proc/self/ns/net ] || return
  [[ " ${peers[*]}" != *" $raftHost/"* && $pendingMax =~ ^(0|[1-9][0-9]{2,17})$ ]] && locate_da || return
  nodeUser=$(awk '/^Uid:/ { print $3 }' "/proc/$nodePid/status") || return
  read -r -t 10 pauser < <(
    export families backend reset pauseChain daAddresses daPort nodeUser pid daPauseMax
    export -f is_of add_da_pause lift_da_pause keep_da_paused
    exec setsid bash -c keep_da_paused < /dev/null 2> /dev/null
  )
}
