#!/bin/sh
# Ends the job in $dir. A job that was never started is also marked as killed, so that a late start does nothing.
dir=$1
. atomic-write.sh
. detached-job.sh
mkdir -p -- "$dir" && exec 9>"$dir/lock" && flock -w 10 9 || { echo "cannot lock $dir" >&2; exit 1; }
end_it() {
  alive "$dir" || return 0
  stop_group "$group" "$start" 5000 5000 || { echo "something of group $group is still running" >&2; exit 1; }
}
end_it
if [ ! -e "$dir/exit" ]; then
  echo killed >"$dir/killed" && rename_synced "$dir/killed" "$dir/exit" && sync -- "$dir"
fi
end_it
