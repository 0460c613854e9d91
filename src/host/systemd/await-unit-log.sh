#!/bin/sh
# Prints the state of a unit, at how many looks its socket listened, and its log. `showUnitAndLog` in inspect.ts says when.
set -eu
unit=$1 lines=$2 looks=$3 text=$4 listener=$5 enough=$6 properties=$7
. journal.sh
nl='
'
show() {
  shown=$(systemctl show "$unit" --property="$properties") now=
  case $shown in *InvocationID=*) now=${shown#*InvocationID=} now=${now%%"$nl"*} ;; esac
}
show
invocation=$now log= listens=0 pid=${shown#*MainPID=}
pid=${pid%%"$nl"*}
while [ -n "$invocation" ]; do
  log=$(journal --no-pager --quiet -o short-unix -n "$lines" _SYSTEMD_INVOCATION_ID="$invocation")
  looks=$((looks - 1))
  case $log in *"$text"*) break ;; esac
  case $shown in *ActiveState=active*) ;; *) break ;; esac
  if [ "$looks" -le 0 ] || [ ! -e "/proc/$pid" ]; then break; fi
  if [ -n "$listener" ] && grep -q -F "$listener" /proc/net/tcp /proc/net/tcp6 2>/dev/null; then
    listens=$((listens + 1))
    [ "$listens" -lt "$enough" ] || break
  fi
  sleep 0.02
done
# While its process lives, the state is as it was shown.
if [ "$pid" != 0 ] && [ ! -e "/proc/$pid" ]; then
  show
  # Another invocation has another log.
  [ "$now" = "$invocation" ] || log=
fi
printf '%s\n--\n%s\n--\n%s\n' "$shown" "$listens" "$log"
