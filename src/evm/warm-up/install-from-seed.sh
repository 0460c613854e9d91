#!/bin/sh
# Replaces the store in $home by a copy of the one in $seed. The mark $half stays until a later pass has completed it.
set -eu
home=$1 seed=$2 dir=$3 half=$4 user=$5
. as-user.sh
. past-closed.sh
[ ! -d "$seed/$dir" ] || linked_dirs "$seed/$dir" > /dev/null
if [ -e "$half" ]; then exit 0; fi
enter_for "$user" "$home"
give_dir .
as_user touch "$half"
sync "$half"
as_user rm -rf -- "./$dir"
if [ -d "$seed/$dir" ]; then past_closed as_user cp -a -L --reflink=auto --sparse=auto -- "$seed/$dir" "$dir"
else as_user mkdir -p "$dir"; fi
