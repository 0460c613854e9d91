#!/bin/sh
# Puts the `new` or the `old` files in place; $how is restart, reboot or stay. LIVE NEXT OLD of each file, in one directory, follow the parameters.
set -eu
unit=$1 files=$2 how=$3
shift 3
. atomic-write.sh
. no-links.sh
hasUnit=
while [ "$#" -gt 0 ]; do
  pin "$1"
  live=$pinned next=${pinned%/*}/${2##*/} old=${pinned%/*}/${3##*/}
  case $1 in *.service | *.conf) hasUnit=yes ;; esac
  shift 3
  case $files in
    new)
      [ -e "$next" ] || continue
      if [ ! -e "$old" ]; then cp -Pp --remove-destination -- "$live" "$old.part"; rename_synced "$old.part" "$old"; fi
      open_file "$next"
      chown --reference="$live" "$opened"
      chmod --reference="$live" "$opened"
      rename_synced "$next" "$live" ;;
    old)
      rm -f -- "$next"
      [ -e "$old" ] || continue
      mv -f -- "$old" "$live" ;;
  esac
  sync "${live%/*}"
done
[ -z "$hasUnit" ] || systemctl daemon-reload
systemctl reset-failed "$unit" 2>/dev/null || true
# shellcheck disable=SC2016 # The inner shell expands it.
case $how in
  restart) systemctl restart "$unit" ;;
  # The node stops while users' requests are held. systemd runs this, so a lost workstation leaves no node stopped.
  reboot) systemd-run --quiet --collect --wait sh -c 'systemctl stop "$0"; systemctl reboot || { systemctl start "$0"; exit 1; }' "$unit" ;;
esac
