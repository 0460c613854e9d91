#!/bin/sh
# The source's dead-man switch while all members change at once. It decides first, and goes on if the new files were chosen. Its commands:
#   decide_returned  changes the decision from open to returned and prints it; exit 3 when it was not open
#   restore_old      puts the old files back
#   start_old        releases the hold, and starts the unit
#   start_new        releases the hold, and starts the unit with the new files
. dead-man-wait.sh

wait_for_deadline
said=$(decide_returned)
case $? in
  0)
    restore_old || exit 1
    start_old || exit 1
    echo 'the member was started again as it was' ;;
  3)
    echo "the decision is: $said"
    if [ "$said" = "committed $key" ]; then
      start_new || exit 1
      echo 'the member was started with its new files'
    else echo 'nothing to do'; fi ;;
  *) exit 1 ;;
esac
disarm
