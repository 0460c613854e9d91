#!/bin/sh
# Gives a copy that has grown in parts its size, mode, time and name.
set -eu
root=$1 dir=$2 lock=$3 part=$4 path=$5 size=$6 mode=$7 owner=$8 touched=$9
. as-user.sh
enter_for "$owner" "$root"
give_dir "$dir"
lock_tree "$lock"
[ -f "$part" ] && [ ! -L "$part" ] || refuse_link "$part" 'is not the file that was copied'
as_user truncate -s "$size" -- "$part"
as_user chmod "$mode" -- "$part"
as_user touch -d "@$touched" -- "$part"
as_user mv -fT -- "$part" "$path"
