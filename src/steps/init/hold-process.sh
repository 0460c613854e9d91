#!/bin/sh
# Starts $unit without its ExecStart, and moves the running process $pid into its control group. Until that process ends,
# the unit's main process only waits for it, so a stop of the unit stops the node. Later starts run the ExecStart.
set -eu
unit=$1 pid=$2
once=/run/systemd/system/$unit.d/99-evha-hold.conf
trap 'rm -f -- "$once"; rmdir -- "${once%/*}"; systemctl daemon-reload' EXIT
trap 'exit 143' HUP INT TERM
mkdir -p "${once%/*}"
printf '[Service]\nExecStart=\nExecStart=/bin/sh -c "trap %s TERM INT; exec tail -s 0.05 -f --pid=%s /dev/null"\n' "''" "$pid" > "$once"
systemctl daemon-reload
systemctl start "$unit"
group=$(systemctl show "$unit" --property=ControlGroup | sed 's/^ControlGroup=//')
[ -n "$group" ] || { echo "$unit did not start" >&2; exit 1; }
for tree in /sys/fs/cgroup /sys/fs/cgroup/*; do
  if [ -e "$tree$group/cgroup.procs" ]; then echo "$pid" > "$tree$group/cgroup.procs"; fi
done
grep -q -F "/$unit" "/proc/$pid/cgroup" || { echo "the process $pid could not be moved into $group" >&2; exit 1; }
systemctl enable --quiet "$unit"
