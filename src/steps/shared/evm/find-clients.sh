#!/bin/sh
# Prints `client`, `pid=`, `program=`, `started=SECONDS`, then `FLAG=VALUE` and `SWITCH`, for each process with an Engine API.
# Prints only the named flags, because a command line may hold a key. The names come without dashes, because the search
# would otherwise find this shell.
set -eu
flags=$1 switches=$2
# shellcheck disable=SC2013 # The paths have no spaces.
for cmdline in $(grep -lza -e '^--authrpc[.]' /proc/[0-9]*/cmdline 2>/dev/null); do
  process=${cmdline%/*}
  printf 'client\npid=%s\nprogram=%s\n' "${process##*/}" "$(tr -cd 'a-z-' 2>/dev/null < "$process/comm")"
  awk '$1 == "btime" { boot = $2 } sub(/.*[)] /, "") { printf "started=%.2f\n", boot + $20 / 100 }' /proc/stat "$process/stat" 2>/dev/null || true
  tr '\0' '\n' 2>/dev/null < "$cmdline" | awk -v valued=" $flags " -v plain=" $switches " '
    { at = index($0, "="); name = at ? substr($0, 1, at - 1) : $0; word = " " substr(name, 3) " " }
    name !~ /^--/ { next }
    index(plain, word) { print name }
    index(valued, word) { if (!at) { getline; $0 = name "=" $0 }; print }'
done
true
