# shellcheck shell=bash
# A stop of the leader's unit, by an operator or by a shutdown, waits here until the running guard has made it a planned one.
. guard-node.sh
. needrestart.sh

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

# A shutdown, or a stop of Docker, also ends what the planned stop needs: a tunnel, the client, a DA node, the proxy. So the unit
# evha-stop-UNIT is ordered after every service, stops before them, and stops the member. Nothing is ordered after that unit, so it
# makes no cycle, and the member's start waits for nothing new. The target stands for the services that are enabled later.
order_stop() {
  local name others=multi-user.target
  while read -r name _; do
    # systemd would keep a transient unit that another one names, and its name could not be used again.
    [[ $name == evha-* || $name == systemd-* || $name == *[^[:alnum:]@.:_-]* || -e /run/systemd/transient/$name ]] || others+=" ${name%.*}.service"
  done < <(systemctl list-units --plain --no-legend --type=service,socket)
  forget_stop_order
  systemd-run --quiet --no-block --collect --unit="evha-stop-$unit" --description="evha's planned stop of $unit" --remain-after-exit \
    -p "After=$others $unit docker.service" -p PartOf=docker.service -p TimeoutStopSec=10min -p "ExecStop=/bin/bash \"$0\" stop_first" /bin/true
}

forget_stop_order() { systemctl stop "evha-stop-$unit" 2>/dev/null; }

# A Docker that has crashed is restarted too, and could stop no container.
is_docker_about_to_stop() { [[ $(systemctl list-jobs --no-legend docker.service) =~ \ (stop|restart)\  ]] && systemctl --quiet is-active docker.service; }
runs_container() { systemctl show "$1" --property=ExecStart,ExecStopPost | grep -qE '[/ ](docker|evha-end) '; }
has_client_in_container() { [ "$state" = client ] && client_cgroups | grep -qE '[0-9a-f]{64}'; }
client_cgroups() { grep -lsza -e '^--authrpc[.]' /proc/[0-9]*/cmdline | sed 's/cmdline$/cgroup/' | xargs -r cat 2>/dev/null; }

# systemd's own job would wait for evha-stop-UNIT.
stop_at_once() { systemctl stop --job-mode=ignore-dependencies "$1"; }

# Left to itself, the unit would start again at once, and Docker with it. A stop that somebody types meanwhile ends the wait.
stop_until_docker_runs() {
  [[ $(systemctl is-active "$1") =~ ^activ(e|ating)$ ]] || return 0
  stop_at_once "$1"
  systemd-run --quiet --no-block --collect --unit="evha-start-$1" --description="Starts $1 when Docker runs again" -p After=docker.service -p "PartOf=$1" \
    /bin/sh -c "until systemctl --quiet is-active docker.service; do sleep 1; done; systemctl --no-block start $1"
}

stop_first() {
  local one
  if [ "$(systemctl is-system-running)" = stopping ]; then stop_at_once "$unit"
  elif ! is_docker_about_to_stop; then return 0
  elif runs_container "$unit" || has_client_in_container; then
    stop_until_docker_runs "$unit"
    for one in $(client_units); do ! runs_container "$one" || stop_until_docker_runs "$one"; done
  else
    # This member does not need Docker, and the next shutdown needs this unit again.
    systemd-run --quiet --no-block --collect -p After=docker.service /bin/bash "$0" order_stop
  fi
}
