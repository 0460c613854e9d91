#!/bin/sh
# Makes the copy of a file that is kept up to date in chunks, or changes its size.
set -eu
root=$1 user=$2 path=$3 size=$4
. as-user.sh
enter_for "$user" "$root"
give_dir .
as_user mkdir -p -- "$(dirname -- "$path")"
as_user dd if=/dev/null "of=$path" oflag=nofollow bs=1 "seek=$size" status=none
