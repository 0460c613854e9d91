# shellcheck shell=sh
# `restore_file KEEP PATH` puts a peer's own file or link back byte for byte; returns 1 when the peer had none.
restore_file() {
  from="$1/${2##*/}"
  if [ -e "$from" ] || [ -L "$from" ]; then
    cp -dp --remove-destination "$from" "$2.evha-new"
    # Not `rename_synced`: sync fails on a link whose target is missing.
    mv -fT "$2.evha-new" "$2"
    sync "${2%/*}"
  else return 1; fi
}
