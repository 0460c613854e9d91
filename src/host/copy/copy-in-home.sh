#!/bin/sh
# Runs the command that follows the parameters as the node's user. It copies the store $from to $to, both below $home.
set -eu
home=$1 user=$2 from=$3 to=$4
shift 4
. closed-files.sh
enter_for "$user" "$home"
place=${to#"$home"/}
give_dir "${place%%/*}"
as_user "$@"
[ -n "$as_uid" ] || exit 0
# The node may remove a file meanwhile.
find -L "$from" '(' -name evha-old -o -name lost+found ')' -prune -o -type f -print 2> /dev/null | copy_closed "$from" "$to"
