#!/bin/sh
# The source's dead-man switch in the window and after the commit. It first decides, by the one compare-and-set, and does
# nothing without a decision. Repeating a finished part does no harm. Its commands:
#   decide_returned  changes the decision from open to returned and prints it; exit 3 when it was not open
#   restore_files    restores the files that passed the trial at the gate, and keeps edited ones beside them
#   end_guard        ends the process that holds the store's lock
#   fit_client       takes a block out of the execution client that the stopped store lacks
#   restore_key      puts the signer key back
#   permit_single    gives the durable permit for single mode
#   start_sequencer  starts the old unit
#   become_member    installs the member's config, key, unit and permit, and releases the store's lock
#   start_member     starts the unit if its Raft directory has the stamp of the trial start
. dead-man-wait.sh

wait_for_deadline
said=$(decide_returned)
case $? in
  0)
    echo "the decision is: $said"
    restore_files || exit 1
    end_guard || exit 1
    # A client that does not answer may still fit, so the node gets its try.
    fit_client
    restore_key || exit 1
    permit_single || exit 1
    start_sequencer || exit 1
    echo 'the old sequencer was started' ;;
  3)
    echo "the decision is: $said"
    if [ "$said" = "committed $key" ]; then
      # The waiting members are one less than a quorum, and this host has the same content as they.
      become_member || exit 1
      start_member || exit 1
      echo 'started as a member of the cluster'
    else echo 'nothing to do'; fi ;;
  *) exit 1 ;;
esac
disarm
