#!/bin/sh
# Prints the index of each missing thing. The arguments are pairs of kind and name.
set -eu
unmeasured() { echo "evha could not measure whether $1 exists: $(echo "$said" | tail -n 1)" >&2; exit 1; }
at=0
while [ "$#" -gt 0 ]; do
  case $1 in
    unit)
      said=$(systemctl show "$2" --property=LoadState 2>&1) || unmeasured "$2"
      echo "$said" | grep -qx LoadState=loaded ;;
    # Only exit 2 means that there is no such group.
    group) said=$(getent group "$2" 2>&1) || { [ "$?" = 2 ] || unmeasured "$2"; false; } ;;
    directory) [ -d "$2" ] ;;
    program) command -v "$2" >/dev/null 2>&1 ;;
    *) [ -e "$2" ] ;;
  esac || echo "$at"
  at=$((at + 1))
  shift 2
done
