# shellcheck shell=bash disable=SC2154 # try-guard.sh sets the variables.
# Provokes the node's sentences on the throwaway cluster of try-guard.sh. Prints `lacks` and each sentence that did not come.
# evha reads the answers of `rollback` with its own code too, so they are printed as `running` and `stopped`.
. node-sentences.sh

sentenceWait=20 beyondEveryHeight=18446744073709551615

# expect SENTENCE COMMAND...
expect() {
  local endsAt=$((SECONDS + sentenceWait))
  until "${@:2}"; do
    ((SECONDS < endsAt)) || { echo "lacks $1" && return 1; }
    sleep 0.1
  done
}

is_in_log() { grep -qaF -- "$1" "$dir/$node.log"; }
expect_logged() { expect "$1" is_in_log "$1"; }
misses_block() { ask /evnode.v1.StoreService/GetBlock '{"height":"999999999"}' && [[ $answer == *"$saysMissing"* ]]; }

# in_data SCRIPT: runs as the node's user. A signal to the process that this script has started would not reach a container.
in_data() { "${asNode[@]}" /bin/sh -c "cd \"\$0\" && $1" "$homes/$node/data" 2>/dev/null; }

end_node() {
  is_running || return 0
  in_data "kill -$1 \$(cat ./*/LOCK)"
  for _ in {1..150}; do is_running || break; sleep 0.1; done
}

# Sets $said. It tries again after the same error as the guard.
rollback() {
  for _ in 1 2 3; do
    said=$("${asNode[@]}" "$program" rollback --home "$homes/$node" "$@" 2>&1 < /dev/null) && return
    [[ $said == *"$saysEmptyMemtable"* ]] || return
  done
  return 1
}

names_height() { rollback --height "$beyondEveryHeight"; [[ $said =~ $saysHeight ]]; }
print_said() { head -c 2000 <<< "$said" | awk -v label="$1" '{ print label, $0 }'; }

try_leader() {
  local sentence
  for sentence in "$saysFollowing" "$saysSyncing" "$saysLeading" "$saysProduced" "$saysPolling" "$saysDaFailed"; do expect_logged "$sentence"; done
  expect "$saysMissing" misses_block
  expect 'not found' ask_counter d
  names_height
  print_said running
}

try_stopped_store() {
  end_node TERM
  expect_logged "$saysHalting"
  names_height || { echo "lacks current height N is already" && return; }
  print_said stopped
  # A crash leaves such a file. Only an application that has its state in the store is rolled back.
  # shellcheck disable=SC2016 # The inner shell expands it.
  in_data 'for one in */; do : > "${one}99999.mem"; break; done'
  if [ -n "$engine" ]; then names_height; else rollback --height 1 --sync-node; fi || echo "lacks $saysEmptyMemtable, or a rollback after that error"
}

has_started_again() { is_running || start_node; is_in_log "$saysRaftStarted"; }

try_second_start() {
  end_node KILL
  expect "$saysRaftStarted" has_started_again
}

# try_sentences FORMER_LEADER LEADER FOLLOWER
try_sentences() {
  local jobs=()
  select_node "$1" && try_second_start & jobs+=($!)
  select_node "$2" && try_leader & jobs+=($!)
  select_node "$3" && try_stopped_store
  wait "${jobs[@]}"
}
