#!/bin/bash
# Written by evha. The guard of a member: it keeps a stale leader from signing, restarts a member that hangs or is behind, and heals its finality.
#   try      fails unless this host can filter Raft's packets
#   try_da   says whether the guard could compare its member with DA now
#   before   runs before each start of the member
#   watch    runs beside the member's process, in a unit of its own
#   stop     runs before each stop of the member's unit
#   stop_first  runs before a shutdown or a stop of Docker, in the unit that order_stop makes
#   after    runs when that unit has ended
set -u
verb=$1
# The values are in a file, because a search for the node's processes must not find the guard's.
IFS=$'\n' read -r -d '' unit binary home state raftDir raftHost raftPort rpcHost rpcPort kept volatile singlePermit dropIn remedies < "${0%.sh}.values"
[ -n "${dropIn:-}" ] || exit 1
: "${remedies:=on}"
. own-path.sh
export LC_ALL=C PATH=$PATH:/usr/sbin:/sbin
. guard-settings.sh
. guard-filter.sh
. guard-start.sh
. guard-keep-filter.sh
. guard-watch.sh
. guard-stop.sh
# holdDropInNames.recover in permit.ts
recovery=93-evha-recover.conf
hold=all abstains=1 isUnfit=1 fault='' hasReadDa=0 hasReadAll=0 isCutOff=0 holdsUsers=0 limitsSenders=1 peers=()

# The spare of the drop-in lies beside this program. systemd 239 does not read it.
spare=${0%/*}/${dropIn##*/}
is_installed() { [[ -e $dropIn || -e $spare && $(systemctl show "$unit" --property=DropInPaths) == *"$spare"* ]]; }

# Nothing would ever lift these rules again.
leave_host() {
  remove_filter
  forget_stop_order
  rm -f "$volatile"/{allowed,held,status}
}

[[ $verb != try_da && $verb != *stop* ]] || { "$verb"; exit; }
# `before` has just done more than that.
[[ $verb != try || ! -e $volatile/held || -e $volatile/status ]] || exit 0
choose_backend
read_admitted

if [ "$verb" = try ]; then
  try_filter
elif [ "$verb" = after ] && ! is_installed; then
  leave_host
  exit 0
# A recovery runs this unit as a full node, which signs nothing, and whose store must stay as it is.
elif [ "$verb" != after ] && grep -qs -e --evnode.node.aggregator=false "${dropIn%/*}/$recovery"; then
  exit 0
# The single sequencer has the same unit until the commit.
elif [ ! -e "$singlePermit" ]; then
  mkdir -p "$kept" "$volatile"
  # Bash before 5.1 writes a file for each here-string, and the disk may hang.
  TMPDIR=$volatile
  [ "$verb" != watch ] || (order_stop &)
  # `after` cannot run once this file is deleted.
  [ "$verb" != watch ] || trap '[ -e "$0" ] || is_installed || leave_host' EXIT
  "$verb"
fi
