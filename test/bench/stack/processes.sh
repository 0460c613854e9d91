#!/bin/sh
# A line for each lasting process in evha's units: UNIT PROGRAM KIB FILES. KIB is its memory without mapped files.
# A process that ends meanwhile is left out.
ps -eo pid=,etimes=,unit:80=,args= | while read -r pid seconds unit program first _; do
  case $unit in evha-* | ev-node*) ;; *) continue ;; esac
  [ "$seconds" -ge 10 ] || continue
  case $program in *sh) case $first in *.sh) program=$first ;; esac ;; esac
  kib=$(awk '/^RssAnon:/ { print $2 }' "/proc/$pid/status" 2>/dev/null)
  [ -z "$kib" ] || echo "${unit%.service} ${program##*/} $kib $(find "/proc/$pid/fd" -mindepth 1 2>/dev/null | wc -l)"
done
