#!/bin/sh
# Begins a run's digests with those of finished files that the newest other run noted in this boot.
set -eu
marks=$1
newest=
[ ! -e "$marks" ] || exit 0
for one in "${marks%/*/*}"/*/"${marks##*/}"; do
  # shellcheck disable=SC3013 # dash, bash and BusyBox all have -nt.
  if [ -f "$one" ] && { [ -z "$newest" ] || [ "$one" -nt "$newest" ]; }; then newest=$one; fi
done
[ -n "$newest" ] || exit 0
read -r boot < /proc/sys/kernel/random/boot_id
mkdir -p "${marks%/*}"
grep -a "^w.*$boot\$" "$newest" > "$marks.earlier" || [ $? = 1 ]
mv -f "$marks.earlier" "$marks"
