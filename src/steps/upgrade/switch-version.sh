#!/bin/bash
# Restarts a single sequencer with its new version, and restores the old one unless a block comes within $seconds.
# A unit runs this, so it ends without a workstation and continues after a power cut.
# $state has the stage, a height before the restart, one after it, and the last invocation of the new version.
# evha puts five functions before this code: install_new, install_old, restore_files, which sets edited files aside,
# and two for an execution client. If that changes, restart_client stops the node, and fails unless the client answers again.
# fit_client stops the node, and takes a block out of the client that the store lacks. It comes before each start.
# It opens the store only if the client is above $known, and waits up to $clientWait seconds for the client.
# shellcheck disable=SC2034,SC2154 # guard-node.sh reads the address and sets $stored.
state=$1 unit=$2 rpcHost=$3 rpcPort=$4 seconds=$5 marks=$6 store=$7 clientWait=$8
. atomic-write.sh
. unit-control.sh
. end-sequencer.sh
. guard-node.sh
read -r stage before after tried < "$state" || exit 0
# A full disk must not keep the old version from starting.
enter() {
  stage=$1
  write_atomic "$state" "$stage $before $after $tried" && sync "${state%/*}"
}
# end_node COMMAND...: runs a command that stops or restarts the node. A node that has its DA marks is killed when it only waits for DA.
end_node() {
  local invocation job
  invocation=$(invocation_of "$unit")
  [ "$(about MainPID)" != 0 ] || [ "$stage" = returning ] || invocation=
  [ -z "$invocation" ] || place_marks "$marks" "$store" || invocation=
  "$@" &
  job=$!
  while [ -n "$invocation" ] && kill -0 "$job" 2>/dev/null; do
    if [ "$(about ActiveState)" != active ]; then end_when_idle "$unit" "$invocation" && break; fi
    sleep 0.02
  done
  wait "$job"
}
# shellcheck disable=SC2317 # fit_client calls it.
stop_node() { end_node timeout 15 systemctl stop "$unit" || kill_unit "$unit"; }
about() { systemctl show "$unit" "--property=$1" | cut -d = -f 2; }

# The height that the node reports first may be the old version's, so only a rise counts.
makes_block() {
  local first= ends=$((SECONDS + seconds)) inspected=$SECONDS starts=0 invocation
  while [ "$SECONDS" -lt "$ends" ]; do
    if ask_height; then
      after=$stored first=${first:-$stored}
      [ "$after" -le "$first" ] || [ "$after" -le "$before" ] || return 0
    fi
    if [ "$stage" = trying ] && [ "$SECONDS" != "$inspected" ]; then
      inspected=$SECONDS invocation=$(about InvocationID)
      if [ -n "$invocation" ] && [ "$invocation" != "$tried" ]; then
        [ "$((starts += 1))" -lt 3 ] || return 1
        tried=$invocation
      fi
      case $(about ActiveState) in failed | inactive) return 1 ;; esac
    fi
    if [ "$stage" = restored ] && [ "$SECONDS" != "$inspected" ]; then
      inspected=$SECONDS
      restore_files
      case $(about ActiveState) in failed | inactive) return 1 ;; esac
    fi
    sleep 0.1
  done
  return 1
}

start_new() {
  local known=0 clientWait=$clientWait
  install_new || return
  # A node that runs has a client, and its store keeps that block.
  if ask_height; then known=$stored clientWait=0; fi
  restart_client || return
  # A client that does not answer may still fit, so the node gets its try.
  fit_client
  end_node systemctl restart "$unit"
}

known=0
if [ "$stage" = trying ]; then
  # After a power cut systemd has started the node beside a client that may have more blocks.
  fit_client
  start_unit "$unit"
fi
if [ "$stage" = switching ]; then
  if start_new; then enter trying; else enter returning; fi
fi
if [ "$stage" = trying ]; then
  if makes_block; then enter new; else enter returning; fi
fi
if [ "$stage" = returning ]; then
  install_old || exit
  # The node's start shows whether the old client works.
  restart_client
  fit_client
  end_node timeout 15 systemctl restart "$unit" || { kill_unit "$unit"; start_unit "$unit"; }
  enter restored
fi
if [ "$stage" = restored ]; then
  [ "$(about ActiveState)" = active ] || fit_client
  # The unit may have no Restart= of its own. This program's unit tries again.
  start_unit "$unit" && makes_block && enter old
fi
