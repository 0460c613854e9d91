#!/bin/sh
# Prints permits, unit and boot id. When directories follow the parameters, it also prints their room and the open ports.
set -eu
durable=$1 volatile=$2 unit=$3 properties=$4
shift 4
. boot-id.sh
. list-permits.sh
. room.sh
list_permits "$durable" "$volatile"
echo --
systemctl show "$unit" --property="$properties"
echo --
boot_id
case $# in 0) exit 0 ;; esac
echo --
room "$@"
