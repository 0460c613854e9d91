#!/bin/sh
# Removes what $ledger marks. Pairs of number and path follow the parameters; numbers below $own are removed with their content.
set -eu
ledger=$1 user=$2 own=$3
shift 3
if [ ! -d "$ledger" ]; then exit 0; fi
while [ "$#" -gt 0 ]; do
  if [ -e "$ledger/$1" ]; then
    if [ "$1" -lt "$own" ]; then rm -rf -- "$2"; else rmdir -- "$2" 2>/dev/null || :; fi
  fi
  shift 2
done
if [ -e "$ledger/user" ]; then
  userdel "$user" 2>/dev/null || :
  if id -u "$user" >/dev/null 2>&1; then echo "the user $user is still there" >&2; exit 1; fi
fi
