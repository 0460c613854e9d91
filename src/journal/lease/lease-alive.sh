# shellcheck shell=sh disable=SC2034,SC2154 # The including script sets $lease, and reads $silent.
boot() { read -r boot </proc/sys/kernel/random/boot_id; }
now() { IFS='. ' read -r now _ </proc/uptime; }
# Sets $silent to the seconds since the holder's last sign of life, to `released`, or to `gone` after a reboot.
read_alive() {
  silent=gone
  heard=-
  [ -e "$lease/alive" ] || return 0
  read -r booted heard <"$lease/alive"
  if [ "$booted" = released ]; then
    silent=released
    return 0
  fi
  boot
  now
  if [ "$booted" = "$boot" ]; then silent=$((now - heard)); fi
}
# Records a sign of life. It needs no sync, because a reboot voids it.
write_alive() {
  boot
  now
  printf '%s %s\n' "$boot" "$now" >"$lease/alive.new"
  mv -f "$lease/alive.new" "$lease/alive"
}
