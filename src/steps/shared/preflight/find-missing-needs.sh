#!/bin/sh
# Prints the index of each missing thing. The arguments are pairs of kind and name.
set -eu
at=0
while [ "$#" -gt 0 ]; do
  case $1 in
    unit) systemctl show "$2" --property=LoadState | grep -qx LoadState=loaded ;;
    group) getent group "$2" >/dev/null ;;
    directory) [ -d "$2" ] ;;
    program) command -v "$2" >/dev/null 2>&1 ;;
    *) [ -e "$2" ] ;;
  esac || echo "$at"
  at=$((at + 1))
  shift 2
done
