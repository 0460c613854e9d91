#!/bin/sh
# Installs the switch's script from stdin, arms it under $key with a deadline $hundredths of a second ahead, and starts its unit.
set -eu
dir=$1 lock=$2 armed=$3 deadline=$4 watch=$5 unit=$6 key=$7 hundredths=$8 disarmed=$9 unitPath=${10} unitText=${11} wentOn=${12}
. boot-id.sh
. atomic-write.sh
mkdir -p "$dir" "${deadline%/*}"
exec 9> "$lock"
# Waits while the switch acts.
flock -w 10 9
rm -f "$armed" "$disarmed" "$wentOn"
if [ "$(cat "$unitPath")" != "$unitText" ]; then
  printf '%s\n' "$unitText" > "$unitPath.new"
  mv -f "$unitPath.new" "$unitPath"
  systemctl daemon-reload
  systemctl enable "$unit"
fi
cat > "$watch.new"
rename_synced "$watch.new" "$watch"
boot=$(boot_id)
read -r up _ < /proc/uptime
printf '%s\n' "$((${up%.*}${up#*.} + hundredths))" > "$deadline"
write_atomic "$armed" "$key $boot"
sync "$dir"
exec 9>&-
systemctl restart "$unit"
tries=0
until systemctl --quiet is-active "$unit" >/dev/null 2>&1; do
  tries=$((tries + 1))
  if [ "$tries" -ge 30 ]; then
    echo "$unit does not run: systemctl status $unit" >&2
    exit 1
  fi
  sleep 0.1
done
