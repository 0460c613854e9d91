#!/bin/sh
# The job itself, as leader of its own session: it records itself, runs the command after $dir and records the exit code.
dir=$1
shift
. atomic-write.sh
# shellcheck disable=SC2034 # The letters skip fields.
read -r a b c d e f g h i j k l m n o p q r s t u start rest </proc/$$/stat || exit 1
read -r boot </proc/sys/kernel/random/boot_id || exit 1
write_atomic "$dir/job" "$$ $start $boot" && sync -- "$dir" || exit 1
# A kill that came first leaves "exit"; it looks again for this record after writing it, so one of the two is seen.
[ ! -e "$dir/exit" ] || exit 1
exec 3>&-
"$@" </dev/null >"$dir/out" 2>"$dir/err"
write_atomic "$dir/exit" "$?"
sync -- "$dir"
