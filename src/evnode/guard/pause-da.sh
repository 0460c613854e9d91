#!/bin/bash
# Before evha stops a producer: keeps it from submitting to DA until its process has ended. It needs no guard, and fails where it cannot.
set -u
unit=$1 binary=$2 home=$3 raftHost=$4 raftPort=$5
export LC_ALL=C PATH=$PATH:/usr/sbin:/sbin
. guard-settings.sh
. guard-filter.sh
. guard-pause-da.sh
read_main_pid
# The hosts of the embedded lab have no real units, and no filter of their own.
grep -qF -- "/$unit" "/proc/$pid/cgroup" || exit 1
read_settings
read_node_environment
choose_backend
begin_da_pause
