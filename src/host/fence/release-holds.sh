#!/bin/sh
# Removes those of the drop-ins after the parameters that are holds. Then it runs the command behind `--`, if any.
set -eu
units=$1 dropIns=$2
shift 2
until [ "$1" = -- ]; do
  if [ -e "$1" ] && grep -q '^# Held by ' "$1"; then rm -f "$1"; sync "$dropIns"; fi
  shift
done
shift
rmdir "$dropIns" 2>/dev/null || true
sync "$units"
systemctl daemon-reload
[ "$#" = 0 ] || "$@"
