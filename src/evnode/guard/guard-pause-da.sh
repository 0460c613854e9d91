# shellcheck shell=bash
# Keeps a producer from submitting to DA for a moment before it stops; it goes on making blocks. Its successor then repeats no header,
# and has had time to read all that was submitted (docs/dev/decisions/0015).
. guard-da.sh

daPauseMax=60

# Adds rules that refuse the connections of the node's user to DA; a dropped request would be sent when the pause ends. Answers
# to earlier requests are held back too, or the node would tell its followers of a submission that they have no time to read.
add_da_pause() {
  local family address port
  for family in $families; do
    {
      printf '*filter\n:%s - [0:0]\n:%s - [0:0]\n' "$pauseChain"-{OUTPUT,INPUT}
      printf -- '-I %s -j %s\n' OUTPUT "$pauseChain-OUTPUT" INPUT "$pauseChain-INPUT"
      for address in $daAddresses; do
        is_of "$family" "$address" || continue
        echo "-A $pauseChain-OUTPUT -p tcp -d $address --dport $daPort -m owner --uid-owner $nodeUser $reset"
        # The refusal of a request comes in as a reset from DA, so a reset must pass.
        for port in $nodePorts; do
          echo "-A $pauseChain-INPUT -p tcp -s $address --sport $daPort --dport $((16#$port)) ! --tcp-flags RST RST -j DROP"
        done
      done
      echo COMMIT
    } | "$family$backend-restore" -w 5 --noflush || return
  done
}

lift_da_pause() {
  local family way
  for family in $families; do
    for way in OUTPUT INPUT; do
      "$family$backend" -w 5 -D "$way" -j "$pauseChain-$way"
      "$family$backend" -w 5 -F "$pauseChain-$way" && "$family$backend" -w 5 -X "$pauseChain-$way"
    done
  done
} 2>/dev/null

# Prints in hex the local port of each open connection of the node's user to DA's port.
list_da_connections() {
  cat /proc/net/tcp /proc/net/tcp6 2>/dev/null |
    awk -v user="$nodeUser" -v port="$(printf :%04X "$daPort")" '$4 == "01" && $8 == user && substr($3, length($3) - 4) == port { print substr($2, length($2) - 3) }'
}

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
  local nodeUser nodePorts daPort daAddresses pauseChain=evha-da-$$-$RANDOM pendingMax=${setting[node.max_pending_headers_and_data]:-0}
  # A single sequencer runs in its operator's own container, which has a network of its own.
  [[ $nodePid == "$pid" || ${setting[raft.enable]:-} == true ]] && [ "/proc/$nodePid/ns/net" -ef /proc/self/ns/net ] || return
  [[ " ${peers[*]}" != *" $raftHost/"* && $pendingMax =~ ^(0|[1-9][0-9]{2,17})$ ]] && locate_da || return
  nodeUser=$(awk '/^Uid:/ { print $3 }' "/proc/$nodePid/status") || return
  nodePorts=$(list_da_connections)
  read -r -t 10 pauser < <(
    export families backend reset pauseChain daAddresses daPort nodeUser nodePorts pid daPauseMax
    export -f is_of add_da_pause lift_da_pause keep_da_paused
    exec setsid bash -c keep_da_paused < /dev/null 2> /dev/null
  )
}
