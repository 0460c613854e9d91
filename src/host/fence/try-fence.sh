#!/bin/sh
# Prints permits, unit and boot id. If the unit is fenced, it tries a start and prints the result and the unit again.
set -eu
durable=$1 volatile=$2 unit=$3 dropin=$4 properties=$5
. boot-id.sh
. list-permits.sh
permits=$(list_permits "$durable" "$volatile")
shown=$(systemctl show "$unit" --property="$properties")
printf '%s\n--\n%s\n--\n' "$permits" "$shown"
boot_id
echo --
case $permits in *single*) exit 0 ;; esac
case $shown in *NeedDaemonReload=yes*) exit 0 ;; esac
case $shown in *"$dropin"*) ;; *) exit 0 ;; esac
code=0
said=$(systemctl start "$unit" 2>&1) || code=$?
printf '%s\n%s\n--\n' "$code" "$said"
systemctl show "$unit" --property="$properties"
