#!/bin/sh
# Installs a proxy or a forwarder. PATH TEXT of each file follow the parameters. A running proxy is reloaded and drops no request.
# The text `stdin:FROM:BYTES` stands for that part of the standard input.
set -eu
unit=$1 haproxy=$2 exemptions=$3 guardList=$4
shift 4
. atomic-write.sh
. install-packages.sh
. needrestart.sh
umask 022
isMoved='' keeper=''
route_in() { grep -s -e ^ListenStream= -e ^ExecStart= "$1" || :; }
load_rule() {
  PATH=$PATH:/usr/sbin:/sbin
  command -v iptables > /dev/null || install_packages iptables || return 1
  bash "$1" load && return 0
  echo "iptables does not take the rule that keeps other hosts from $unit, so evha has not changed that unit" >&2
  return 1
}
while [ "$#" -gt 0 ]; do
  mkdir -p "${1%/*}"
  case $2 in
    stdin:*)
      [ -n "${piped:-}" ] || piped=$(cat; echo .)
      part=${2#stdin:}
      printf %s "${piped%.}" | tail -c "+${part%:*}" | head -c "${part#*:}" > "$1.evha-new"
      [ "$(wc -c < "$1.evha-new")" -eq "${part#*:}" ] || { echo "$1 has not arrived completely" >&2; exit 1; } ;;
    *) printf %s "$2" > "$1.evha-new" ;;
  esac
  case $1 in
    *.cfg) "$haproxy" -c -q -f "$1.evha-new" ;;
    *-rule.sh) load_rule "$1.evha-new" || { rm "$1.evha-new"; exit 1; } ;;
    */evha-forward-*-rule-[0-9]*.service) keeper=${1##*/} ;;
  esac
  [ "${1##*/}" = "$keeper" ] || [ "$(route_in "$1")" = "$(route_in "$1.evha-new")" ] || isMoved=yes
  rename_synced "$1.evha-new" "$1"
  shift 2
done
exempt "$exemptions" "${unit%.*}.service"
systemctl daemon-reload
systemctl enable --quiet "$unit"
case $unit in
  *.socket)
    # A restart would cut requests. Other settings can wait for the next start.
    if [ -n "$isMoved" ] || ! systemctl --quiet is-active "$unit" > /dev/null; then
      systemctl stop "${unit%.socket}.service"
      systemctl restart "$unit"
    fi
    [ -n "$keeper" ] || exit 0
    systemctl restart "$keeper"
    # Before 0.9.0 the guard kept this port, and it would go on refusing a new proxy.
    port=$(systemctl cat "$unit" | sed -n 's/^ListenStream=.*://p')
    if grep -q -s "^$port " "$guardList"; then write_atomic "$guardList" "$(grep -v "^$port " "$guardList")"; fi ;;
  *) if systemctl --quiet is-active "$unit" > /dev/null; then systemctl reload "$unit"; else systemctl restart "$unit"; fi ;;
esac
