#!/bin/sh
# Prints state and commands of a unit that did not start, the units it needs that are not up, and the log of the start.
set -eu
unit=$1
. journal.sh
shown=$(systemctl show "$unit" --property=Result,ExecCondition,ExecStartPre,ExecStart,ExecStartPost,InvocationID)
printf '%s\n--\n' "$shown"
for needed in $(systemctl show "$unit" --property=Requires,Requisite,BindsTo --value); do
  systemctl --quiet is-active "$needed" >/dev/null 2>&1 || echo "$needed"
done
echo --
id=${shown#*InvocationID=} id=${id%%[!0-9a-f]*}
if [ -n "$id" ]; then
  # With systemd's own messages, and without times.
  journal --no-pager --quiet -o cat -n 40 _SYSTEMD_INVOCATION_ID="$id" + INVOCATION_ID="$id"
fi
