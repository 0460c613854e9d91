# shellcheck shell=bash
# A stop of the leader's unit, by an operator or by a shutdown, waits here until the running guard has made it a planned one.
. guard-node.sh

# The most seconds that a stop waits, and those of them that are kept for the last transactions and the hand-over.
stopMax=60 stepDownMax=15

# Also sets $uptime. A guard that hangs must not hold the stop up.
is_guard_awake() {
  local at=0
  read -r uptime _ < /proc/uptime
  uptime=${uptime%.*}
  { read -r at _ < "$volatile/status"; } 2>/dev/null
  ((uptime - ${at:-0} < 10))
}

stop() {
  local limit uptime
  [[ -n ${MAINPID:-} && -e $volatile/allowed ]] || return 0
  # evha prepares its own stops, and may be stopping every member.
  [ -z "$(find "$volatile/prepared" -mmin -3 2>/dev/null)" ] || return 0
  ask_role
  [ "$role" = leader ] && systemctl --quiet is-active "evha-guard-$unit" || return 0
  # systemd would end this wait after the unit's own limit.
  limit=$(seconds_of "$(systemctl show "$unit" --property=TimeoutStopUSec --value | sed 's/min/m/; s/ //g')")
  ((limit > 0 && limit < stopMax)) || limit=$stopMax
  is_guard_awake && note stops $((uptime + limit - stepDownMax)) || return 0
  while [[ -e $volatile/stops && -e /proc/$MAINPID ]] && ((SECONDS < limit - 1)) && is_guard_awake; do sleep 0.1; done
}
