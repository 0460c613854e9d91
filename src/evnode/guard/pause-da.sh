#!/bin/bash
# Before evha stops a producer: `begin` keeps it from submitting to DA until its process has ended, and `end` lets it submit again.
# It needs no guard, and fails where it cannot.
set -u
task=$1 unit=$2 binary=$3 home=$4 raftHost=$5 raftPort=$6 volatile=$7
export LC_ALL=C PATH=$PATH:/usr/sbin:/sbin
. guard-settings.sh
. guard-pause-da.sh
pauseName+=-stop
[ "$task" = begin ] || { rm -f "$volatile/prepared"; end_da_pause; exit; }
# The guard must not prepare this stop a second time (guard-stop.sh).
[ ! -e "$volatile/allowed" ] || touch "$volatile/prepared"
read_main_pid
# The hosts of the embedded lab have no real units, and no filter of their own.
grep -qF -- "/$unit" "/proc/$pid/cgroup" || exit 1
read_settings
read_node_environment
choose_backend
begin_da_pause
