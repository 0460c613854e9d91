#!/bin/sh
# Runs the command that follows the parameters only while the lease in $lease is the sender's; $mine is `EPOCH HOLDER`.
# One lock covers both the check and the effect (descriptor 8, which the command inherits). A process that takes the
# run over first writes a new epoch, then waits until the lock is free. No `set -eu`: a script runs in this very shell.
lease=$1 mine=$2
shift 2
stands=none own='lease mine stands'
if [ -e "$lease/lock" ]; then
  exec 8<"$lease/lock"
  flock -s -w 10 8 && read -r stands <"$lease/holder"
fi
case $stands in
  "$mine "*) ;;
  # refusedByLease in under-lease.ts
  *) printf 'evha-lease %s\n' "$stands" >&2; exit 79 ;;
esac
. become-command.sh
