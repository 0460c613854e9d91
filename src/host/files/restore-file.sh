# shellcheck shell=sh
. no-links.sh

# `restore_file KEEP PATH` puts a peer's own file or link back byte for byte; returns 1 when the peer had none.
restore_file() {
  from="$1/${2##*/}"
  if [ -e "$from" ] || [ -L "$from" ]; then
    pin "$2"
    cp -dp --remove-destination "$from" "$pinned.evha-new"
    # Not `rename_synced`: sync fails on a link whose target is missing.
    mv -fT "$pinned.evha-new" "$pinned"
    sync "${pinned%/*}"
  else return 1; fi
}
