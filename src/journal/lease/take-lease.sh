#!/bin/sh
# Writes $line as the lease's holder and $release beside the lease, then ends the commands of older holders. Its exit codes are leaseRefused in commands.ts.
set -eu
lease=$1 epoch=$2 holder=$3 line=$4 from=$5 ttlSeconds=$6 release=$7
. atomic-write.sh
. lease-alive.sh
mkdir -p "$lease"
# The node's user works below it; one that was made under a login's umask of 027 keeps it out.
chmod 0755 "${lease%/*}"
umask 077
exec 9>"$lease/take"
flock -w 10 9
if [ -e "$lease/holder" ]; then
  read -r oldEpoch oldHolder _ <"$lease/holder"
  if [ "$oldEpoch $oldHolder" != "$epoch $holder" ]; then
    [ "$oldEpoch" -lt "$epoch" ] || exit 3
    read_alive
    if [ "$oldHolder" != "$from" ] && [ "$silent" != released ] && [ "$silent" != gone ]; then
      [ "$silent" -gt "$ttlSeconds" ] || exit 4
    fi
  fi
fi
: >>"$lease/lock"
noted=${lease%/*}/release
[ -e "$noted" ] && [ "$(cat "$noted")" = "$release" ] || write_atomic "$noted" "$release"
write_atomic "$lease/holder" "$line"
write_alive
sync "$lease"
gone() { flock -x -w "$1" "$lease/lock" true; }
end() {
  for fd in /proc/[0-9]*/fd/8; do
    # shellcheck disable=SC3013 # dash and bash both know -ef.
    if [ "$fd" -ef "$lease/lock" ]; then fd=${fd#/proc/}; kill -s "$1" "${fd%%/*}" 2>/dev/null || :; fi
  done
}
gone 2 || { end TERM; gone 2; } || { end KILL; gone 5; }
