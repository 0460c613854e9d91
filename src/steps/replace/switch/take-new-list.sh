#!/bin/sh
# Installs the new Raft directory, its stamp and the new list, disarms the switch unless $armed is empty, and starts the unit.
set -eu
unit=$1 raft=$2 before=$3 config=$4 list=$5 oldConfig=$6 newRaft=$7 newStamp=$8 stamp=$9 armed=${10} disarmed=${11} deadManDir=${12}
. unit-control.sh
. now.sh
. move-into-place.sh
if [ ! -e "$before" ]; then echo 'its old Raft directory was not set aside' >&2; exit 1; fi
if [ -d "$newRaft" ]; then
  end_unit "$unit" || kill_unit "$unit"
  rm -rf -- "$raft"
  put "$newRaft" "$raft"
fi
if [ -e "$list" ]; then
  if [ ! -e "$oldConfig" ]; then cp -p "$config" "$oldConfig.new"; mv "$oldConfig.new" "$oldConfig"; fi
  chown --reference="$oldConfig" "$list"
  chmod --reference="$oldConfig" "$list"
  put "$list" "$config"
fi
put "$newStamp" "$stamp"
if [ -n "$armed" ]; then
  [ ! -e "$armed" ] || mv -f "$armed" "$disarmed"
  sync "$deadManDir"
fi
systemctl --quiet is-active "$unit" >/dev/null 2>&1 || start_unit "$unit"
now_ms
