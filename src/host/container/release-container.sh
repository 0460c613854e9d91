#!/bin/sh
# Gives a container back to Docker without stopping it, and removes the files of evha.
set -eu
unit=$1 file=$2 dir=$3 mark=$4 data=$5 place=$6 container=$7 restart=$8 member=$9 secrets=${10} door=${11} reach=${12}
for socket in "$reach"*.socket; do
  [ -e "$socket" ] || continue
  systemctl disable --now "${socket##*/}" 2>/dev/null || :
  systemctl stop "$(basename -- "$socket" .socket).service" 2>/dev/null || :
  rm -f "${socket%.socket}.service" "$socket"
  systemctl daemon-reload
done
if [ -e "$file" ]; then
  [ ! -d "$dir" ] || : > "$mark"
  # Without this systemd would start the client again, and the client the container.
  sed -i 's/^Restart=.*/Restart=no/' "$file"
  systemctl daemon-reload
  systemctl kill --signal=SIGKILL "$unit" 2>/dev/null || :
  tries=0
  while [ "$(systemctl show "$unit" --property=MainPID --value)" != 0 ]; do
    tries=$((tries + 1))
    [ "$tries" -lt 100 ] || { echo "$unit does not end" >&2; exit 1; }
    sleep 0.1
  done
  systemctl disable "$unit" 2>/dev/null || :
  rm -f "$file"
  systemctl daemon-reload
  systemctl reset-failed "$unit" 2>/dev/null || :
fi
rm -f "$door"
if [ -d "$place" ] && { [ -L "$data" ] || [ ! -e "$data" ]; }; then
  rm -f "$data"
  mv -T "$place" "$data"
  sync "${data%/*}" "${place%/*}"
fi
docker update --restart="$restart" "$container" >/dev/null
docker rm --force "$member" >/dev/null 2>&1 || :
rm -rf -- "$dir" "$secrets"
sync -f "${file%/*}"
