#!/bin/sh
# Installs a proxy or a forwarder. PATH TEXT of each file follow the parameters. A running proxy is reloaded and drops no request.
# The text `stdin:FROM:BYTES` stands for that part of the standard input.
set -eu
unit=$1 haproxy=$2 exemptions=$3
shift 3
. atomic-write.sh
. needrestart.sh
umask 022
isMoved=''
route_in() { grep -s -e ^ListenStream= -e ^ExecStart= "$1" || :; }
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
  case $1 in *.cfg) "$haproxy" -c -q -f "$1.evha-new" ;; esac
  [ "$(route_in "$1")" = "$(route_in "$1.evha-new")" ] || isMoved=yes
  rename_synced "$1.evha-new" "$1"
  shift 2
done
exempt "$exemptions" "${unit%.*}.service"
systemctl daemon-reload
systemctl enable --quiet "$unit"
case $unit in
  *.socket)
    # A restart would cut requests. Other settings can wait for the next start.
    if [ -z "$isMoved" ] && systemctl --quiet is-active "$unit" > /dev/null; then exit 0; fi
    systemctl stop "${unit%.socket}.service"
    systemctl restart "$unit" ;;
  *) if systemctl --quiet is-active "$unit" > /dev/null; then systemctl reload "$unit"; else systemctl restart "$unit"; fi ;;
esac
