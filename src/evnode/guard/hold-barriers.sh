#!/bin/bash
# Keeps a leader between two blocks: `begin` drops its barriers for a minute at most, `end` lets them pass again, and `executed`
# prints the last block that it may have executed. The rule has a chain of its own, beside the guard's.
# shellcheck disable=SC2034,SC2154 # The files of the guard share their variables.
task=$1 unit=$2 raftHost=$3 raftPort=$4 raftDir=$5
export LC_ALL=C PATH=$PATH:/usr/sbin:/sbin
. guard-filter.sh
. guard-raft-log.sh
outgoing_rules() { rule "$begins \"$sender|a7|Entries\" $has \"|a4|Type|04|\" -j DROP"; }
incoming_rules() { :; }
choose_backend
case $task in
  begin)
    export -f remove_filter unhook
    export families backend chain
    setsid -f bash -c 'trap remove_filter EXIT; sleep 60' < /dev/null > /dev/null 2>&1
    install_filter
    ;;
  end) remove_filter ;;
  executed) entries=$(raft_entries 1e18) && summarize "$entries" && last_executed "$lastTerm" "$entries" ;;
esac
