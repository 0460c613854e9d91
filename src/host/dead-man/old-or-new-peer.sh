#!/bin/sh
# The dead-man switch of each member but the source, while all change at once: it starts the member again unchanged. Its commands:
#   restore_old  puts the old files back
#   start_old    releases the hold, and starts the unit
. dead-man-wait.sh

wait_for_deadline
restore_old || exit 1
start_old || exit 1
echo 'the member was started again as it was'
disarm
