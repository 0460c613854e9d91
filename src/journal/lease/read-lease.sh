#!/bin/sh
# Prints the lease's holder, its silence, the claim the decision and the release, one a line.
set -eu
lease=$1 evha=$2
. lease-alive.sh
if [ -e "$lease/holder" ]; then
  read_alive
  cat "$lease/holder"
  echo "$silent $heard"
else
  printf 'none\n-\n'
fi
if [ -e "$evha/claim" ]; then cat "$evha/claim"; else echo -; fi
if [ -e "$evha/decision" ]; then cat "$evha/decision"; fi
if [ -e "$evha/release" ]; then echo "release $(cat "$evha/release")"; fi
