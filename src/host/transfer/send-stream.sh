#!/bin/sh
# Sends the output of a command to $count peers. NAME USER PORT ADDRESS of each peer follow the parameters, then the command.
set -eu
dir=$1 bind=$2 limit=$3 count=$4
shift 4
. reach-peer.sh
. now.sh
export LC_ALL=C
umask 077
pace() {
  blocks=$(((limit / 4 + 16383) / 16384)) sent=0 start=$(now_ms)
  exec 6>&1
  while said=$(dd bs=16384 count="$blocks" iflag=fullblock 2>&1 >&6); do
    case $said in 0+0*) break ;; esac
    sent=$((sent + blocks * 16384))
    early=$((start + sent * 1000 / limit - $(now_ms)))
    if [ "$early" -gt 0 ]; then sleep "$((early / 1000)).$(printf %03d "$((early % 1000))")"; fi
  done
}
cd "$dir"
at=$(mktemp -d ./send.XXXXXX)
trap 'rm -rf -- "$at"' EXIT
trap 'exit 143' HUP INT TERM
cat > "$at/in"
mkfifo "$at/all"
k=0 inlets= names= peers=
while [ "$k" -lt "$count" ]; do
  mkfifo "$at/$k"
  reach "$bind" "$1" "$2" "$3" "$4" < "$at/$k" > "$at/$k.said" 2>&1 &
  peers="$peers $!" names="$names $1" inlets="$inlets $at/$k" k=$((k + 1))
  shift 4
done
"$@" < "$at/in" > "$at/all" &
from=$!
# shellcheck disable=SC2086 # Each inlet is a word.
if [ "$limit" = 0 ]; then tee -p $inlets < "$at/all" > /dev/null &
else pace < "$at/all" | tee -p $inlets > /dev/null & fi
tee=$!
(
  trap '' PIPE
  while sleep 1 > /dev/null 2>&1; do
    bytes=$(sed -n 's/^rchar: //p' "/proc/$tee/io" 2> /dev/null) || break
    echo "bytes $bytes" 2> /dev/null || kill 0
  done
) &
told=$!
k=0 report=
for pid in $peers; do
  code=0
  wait "$pid" || code=$?
  name=${names# }
  name=${name%% *} names=${names#" $name"}
  report="${report}to $name $code $(tail -n 1 "$at/$k.said")
" k=$((k + 1))
done
# No peer takes the stream any more, so nothing needs to read it.
kill "$tee" "$told" 2> /dev/null || :
code=0
wait "$from" || code=$?
printf %s "$report"
exit "$code"
