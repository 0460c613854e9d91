#!/bin/sh
# Prints what runs on a host and is neither the member nor the operator's own, a line each: KIND NAME DETAIL.
set -u
member=
if command -v docker >/dev/null && systemctl --quiet is-active docker.service; then
  for name in $(docker ps --format '{{.Names}}' | grep -v -e '^evolve[-_]'); do
    case $name in ev-node-names | ev-node-client) echo "helper $name"; continue ;; esac
    pid=$(docker inspect --format '{{.State.Pid}}' "$name")
    case $name in ev-node-member | ev-node-member-single) member=$pid ;; *) member= ;; esac
    if [ -z "$member" ] || ! systemctl --quiet is-active ev-node.service || grep -a -q EVHA_WAITS "/proc/$pid/cmdline"; then
      echo "container $name"
    fi
  done
fi
# The old sequencer's names lead to a member, or to the sequencer in its spare container.
if systemctl --quiet is-active ev-node-names.service && [ -n "$(docker ps --quiet --filter label=com.docker.compose.service=ev-node)" ]; then
  echo 'unit ev-node-names.service'
fi
systemctl list-units --plain --no-legend --state=active,activating 'evha-*' | while read -r unit _; do
  # A guard and the unit of its planned stop belong to their member.
  case $unit in evha-guard-* | evha-stop-*) if [ -e "/etc/systemd/system/${unit#evha-*-}.d/94-evha-guard.conf" ]; then continue; fi ;; esac
  case $unit in evha-forward-*) echo "helper $unit" ;; *) echo "unit $unit" ;; esac
done
systemctl list-units --plain --no-legend --state=active,activating 'ev-node-reach-*.socket' 'ev-node-client.service' 'ev-node-names.service' |
  while read -r unit _; do echo "helper $unit"; done

# Containers and evha's units are named above.
isKnown() { grep -q -E '/(docker|containerd|init\.scope|systemd-|ev-node(-names|-client|-reach-[0-9]+)?\.service|seq\.service|ev-reth|haproxy|da-node|evha-)' "/proc/$1/cgroup"; }
for dir in /proc/[0-9]*; do
  pid=${dir#/proc/}
  words=$(tr '\0\n' '  ' < "$dir/cmdline" 2>/dev/null | cut -c 1-300)
  case $words in
    */var/lib/evha* | */run/evha* | */var/lib/ev-node*) isKnown "$pid" || echo "process $pid $words" ;;
  esac
done 2>/dev/null
ss -H -l -t -n -p | while read -r _ _ _ address _ users; do
  case $users in *'"sshd"'* | '') continue ;; esac
  pid=${users#*pid=}
  isKnown "${pid%%,*}" || echo "port $address $users"
done
