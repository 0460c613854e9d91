#!/bin/sh
# Prints how a node runs, as labelled lines. $unit is the system unit in whose control group it
# runs, or ''. $wanted is the name of a new unit, and $below the place of a genesis in a home.
set -eu
pid=$1 unit=$2 wanted=$3 below=$4
. one-line.sh
process=/proc/$pid
shown() { systemctl show "$1" "--property=$2" | sed "s/^$2=//"; }
echo "words $(base64 -w 0 < "$process/cmdline")"
echo "variables $(base64 -w 0 < "$process/environ")"
echo "wanted $(shown "$wanted" LoadState)"
if [ -n "$unit" ]; then
  { shown "$unit" Environment | tr ' ' '\n'; shown "$unit" EnvironmentFiles | sed 's/ (ignore_errors.*//' | xargs -d '\n' -r cat -- 2>/dev/null || :; } |
    sed -n 's/^["]*\([A-Za-z_][A-Za-z0-9_]*\)=.*/set \1/p'
fi
own=$(tr '\0' '\n' < "$process/environ" | sed -n 's/^HOME=//p')
for genesis in "${own%/}"/.[!.]*"$below"; do
  [ ! -e "$genesis" ] || one_line "home ${genesis%"$below"}"
done
