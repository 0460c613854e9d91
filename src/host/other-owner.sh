# shellcheck shell=sh
# `other_owner PATH` prints the uid of a user, not root and not this one, who could replace the file: the owner of the
# file, or of a directory or link on the way to it. It fails when there is none. PATH must exist.
other_owner() (
  case $1 in /*) at=$1 ;; *) at=$PWD/$1 ;; esac
  while [ -n "$at" ]; do
    if [ -L "$at" ]; then
      to=$(readlink -- "$at") || { echo unknown; exit; }
      case $to in /*) ;; *) to=${at%/*}/$to ;; esac
      if other_owner "$to"; then exit 0; fi
    fi
    if [ -L "$at" ] || [ ! -O "$at" ]; then
      uid=$(stat -c %u -- "$at") || uid=unknown
      case $uid in 0 | "$(id -u)") ;; *) echo "$uid"; exit 0 ;; esac
    fi
    at=${at%/*}
  done
  exit 1
)
