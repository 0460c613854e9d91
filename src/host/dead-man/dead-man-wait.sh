# shellcheck shell=sh
# What every dead-man switch begins with. A switch stays armed until it has finished: after `exit 1` or an interruption,
# systemd restarts it and it begins again. The commands that a switch lists are functions which watch.ts writes before it.
# Each of them starts its own process, so its own `set -eu` holds before `||` too.
dir=$1 armed=$2 lock=$3 deadline=$4 key=$5
set -u
. boot-id.sh
boot=$(boot_id) && [ -n "$boot" ] || exit 1
line=
mine() { { read -r line < "$armed"; } 2>/dev/null && [ "${line% *}" = "$key" ]; }
# By the host's own uptime. A reboot counts as expired.
expired() {
  [ "${line##* }" = "$boot" ] || return 0
  { read -r until < "$deadline"; } 2>/dev/null || return 0
  read -r up _ < /proc/uptime
  [ "${up%.*}${up#*.}" -ge "$until" ]
}
# Returns with the lock held, after one more check under it. Ends the script when the switch is disarmed or replaced.
wait_for_deadline() {
  while mine; do
    if expired; then
      exec 9> "$lock"
      flock -w 30 9 || exit 1
      mine || exit 0
      if expired; then echo 'evha was not heard in time'; return 0; fi
      exec 9>&-
    fi
    sleep 0.5
  done
  exit
}
disarm() { rm -f "$armed" && sync "$dir"; }
