#!/bin/sh
# Ends an execution client that evha has installed, and removes its unit and the JWT secret that evha made. Its data and its
# $mark stay, so evha installs it again if the host becomes a member again.
set -eu
mark=$1 units=$2 copy=$3
. no-links.sh
. unit-control.sh
[ -e "$mark" ] || exit 0
unit=$(sed -n 's/^unit //p' "$mark") secret=$(sed -n 's/^jwt //p' "$mark")
if [ -e "$units/$unit" ]; then
  systemctl disable --quiet "$unit"
  end_unit "$unit"
  rm -f -- "$units/$unit"
  systemctl daemon-reload
fi
# The operator may have put another secret there.
if cmp -s "$copy" "$secret"; then pin "$secret"; rm -f -- "$pinned"; fi
rm -f -- "$copy"
