#!/bin/sh
# The source's dead-man switch while members are replaced. It decides first, and takes the new list if that was chosen. Its commands:
#   decide_returned   changes the decision from open to returned and prints it; exit 3 when it was not open
#   restore_old_list  puts the old list of members and the old Raft directory back
#   start_member      starts the unit
#   take_new_list     installs the new list and the new Raft directory, and starts the unit
. dead-man-wait.sh

wait_for_deadline
said=$(decide_returned)
case $? in
  0)
    restore_old_list || exit 1
    start_member || exit 1
    echo 'the member was started again as it was' ;;
  3)
    echo "the decision is: $said"
    if [ "$said" = "committed $key" ]; then
      take_new_list || exit 1
      echo 'the member was started with its new list'
    else echo 'nothing to do'; fi ;;
  *) exit 1 ;;
esac
disarm
