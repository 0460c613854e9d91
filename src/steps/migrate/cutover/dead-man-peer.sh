#!/bin/sh
# A peer's dead-man switch in the window: it ends the waiting member. Its commands:
#   may_start     succeeds when the switch is disarmed and the member has a durable permit
#   start_member  starts the unit
#   take_permit   removes both Raft permits
#   kill_member   ends the unit with SIGKILL
. dead-man-wait.sh

# A disarmed switch runs after a reboot, because the member's unit is enabled only once the cluster produces.
while may_start; do
  if start_member; then echo 'the member was started again'; exit; fi
  sleep 1
done

wait_for_deadline
# The permit goes first, so that nothing restarts the member.
take_permit || exit 1
kill_member || exit 1
echo 'the permit is taken and the member ended'
disarm
