#!/bin/sh
# The source's dead-man switch in a rollback. The decision says to whom the chain belongs. Its commands:
#   read_decision    prints the decision
#   restore_files    restores the member's files that passed the trial at the gate
#   become_member    installs the member's config, key, unit and permit
#   start_member     starts the unit if its Raft directory has the stamp of the trial start
#   note_went_on     records that this host has returned to the cluster by itself
#   is_running       succeeds while the node runs
#   fit_client       repeats evha's rewind of the execution client, which a restart of the client may have undone
#   become_single    installs the best store and the old config, unit, key and permit
#   start_sequencer  starts the old unit
. dead-man-wait.sh

wait_for_deadline
# Every change of the decision needs the lock that is held now.
said=$(read_decision) || exit 1
echo "the decision is: $said"
case $said in
  "committed $key")
    restore_files || exit 1
    become_member || exit 1
    start_member || exit 1
    echo 'started as a member of the cluster'
    note_went_on || exit 1 ;;
  "returned $key")
    # A client that does not answer may still fit, so the node gets its try.
    is_running || fit_client
    become_single || exit 1
    start_sequencer || exit 1
    echo 'started as the single sequencer' ;;
  *) echo 'nothing to do' ;;
esac
disarm
