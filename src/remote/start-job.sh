#!/bin/sh
# Starts the command that follows the parameters once in $dir. $first is a command line that must exit 0 before, or empty.
first=$1 dir=$2
shift 2
. detached-job.sh
[ -z "$first" ] || eval "$first" >/dev/null || exit $?
{ [ -d "$dir" ] || mkdir -p -- "$dir"; } && exec 9>"$dir/lock" && flock -w 10 9 || { echo "cannot lock $dir" >&2; exit 1; }
digest=$(printf '%s\0' "$@" | sha256sum)
if [ -e "$dir/argv" ] && [ "$(cat "$dir/argv")" != "$digest" ]; then
  echo "another command was started in $dir" >&2
  exit 1
fi
if [ ! -e "$dir/job" ] && [ ! -e "$dir/exit" ]; then
  printf '%s\n' "$digest" >"$dir/argv"
  # Neither lock is for the job to keep: not this one, nor that of the lease check (check-lease.sh). It closes descriptor 3 once its
  # record is on the disk, or with its end: this waits for that, and looks for nothing.
  # shellcheck disable=SC2154 # detached.ts sets $job to the text of run-job.sh.
  : "$(setsid sh -c "$job" evha "$dir" "$@" </dev/null 3>&1 >/dev/null 2>&1 8>&- 9>&- &)"
fi
tell "$dir" 65536
