#!/bin/sh
# The dead-man switch of every other member that stays: it starts the member again unchanged. Its commands:
#   restore_old_list  puts the old list of members and the old Raft directory back
#   start_member      starts the unit
. dead-man-wait.sh

wait_for_deadline
restore_old_list || exit 1
start_member || exit 1
echo 'the member was started again as it was'
disarm
