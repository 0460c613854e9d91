#!/bin/sh
# Pauses an execution client (`begin`), renews the pause (`keep`), or ends it (`end`). Without a renewal the host ends it within
# twice $seconds. `keep` fails if the client has run since the beginning.
set -eu
task=$1 pid=$2 mark=$3 seconds=$4
# A thread stops only when its write has ended, and counts a switch each time that it has run.
threads() { grep -h -e '^State:' -e '^voluntary_ctxt' "/proc/$pid/task/"*/status; }
case $task in
  begin)
    grep -qza -e '^--authrpc[.]' "/proc/$pid/cmdline"
    mkdir -p "${mark%/*}"
    : > "$mark"
    : > "$mark.renewed"
    # shellcheck disable=SC2016 # The inner shell expands these.
    setsid -f sh -c 'trap "rm \"\$0\" && kill -s CONT $1" EXIT; trap exit HUP TERM; while rm "$0.renewed"; do sleep "$2"; done' \
      "$mark" "$pid" "$seconds" < /dev/null > /dev/null 2>&1
    kill -s STOP "$pid"
    while threads | grep '^State:' | grep -qv stopped; do sleep 0.05; done
    sleep 0.1
    threads > "$mark" ;;
  keep)
    if [ ! -s "$mark" ] || [ "$(threads)" != "$(cat "$mark")" ]; then echo 'the client has run meanwhile' >&2; exit 1; fi
    : > "$mark.renewed" ;;
  end)
    kill -s CONT "$pid" || :
    rm -f "$mark" "$mark.renewed" ;;
esac
