#!/bin/sh
# A peer's dead-man switch in a rollback: it makes the host a member again. Its commands:
#   restore_files restores the files that passed the trial at the gate
#   allow_raft    gives the durable Raft permit and enables the unit
#   start_member  starts the unit if its Raft directory has the stamp of the trial start
#   note_went_on  records that this host has returned to the cluster by itself
. dead-man-wait.sh

wait_for_deadline
restore_files || exit 1
allow_raft || exit 1
start_member || exit 1
note_went_on || exit 1
echo 'the member was started again'
disarm
