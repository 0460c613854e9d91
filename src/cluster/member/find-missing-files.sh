#!/bin/sh
# Prints what a member lacks for its next start. Pairs of a file's name and its path follow the parameters.
set -eu
unit=$1 runs=$2 home=$3 lock=$4 second=$5 raft=$6 half=$7 led=$8
shift 8
. damage.sh

shown=$(systemctl show --property=User,Group,SupplementaryGroups "$unit" 2>/dev/null || :)
of_unit() { echo "$shown" | sed -n "s/^$1=//p"; }
user=$(of_unit User) groups=
if [ -n "$user" ] && groups=$(id -G "$user" 2>/dev/null); then
  for group in $(of_unit Group) $(of_unit SupplementaryGroups); do groups="$groups $(getent group "$group" | cut -d : -f 3)"; done
  groups=$(echo "$groups" | xargs | tr ' ' ,)
fi
# BusyBox's setpriv cannot change the user, and may come first in the PATH.
setpriv=/usr/bin/setpriv
[ -x "$setpriv" ] || setpriv=setpriv
as_user() { "$setpriv" --reuid "$user" --regid "${groups%%,*}" --groups "$groups" -- "$@" 2>/dev/null; }
cd /
# Root reads everything. A user who cannot enter the home from here has other mounts or rights in the unit.
# Or the user has got another number, and the home is nobody's now.
if [ -z "$groups" ]; then user=
elif ! as_user test -x "$home"; then
  if [ "$(stat -L -c %U "$home" 2>/dev/null)" = UNKNOWN ]; then echo "file $home"; else user=; fi
fi
unreadable_in() {
  as_user find "$1/" '(' -name evha-old -o -name lost+found ')' -prune -o '(' ! -readable -o -type d ! -executable ')' -print -quit
}

while [ "$#" -gt 0 ]; do
  if is_blank "$2" || { [ "${1##*.}" = json ] && ! ends_as_json "$2"; }; then echo "file $1"
  elif [ -n "$user" ] && ! as_user test -r "$2"; then
    if [ "${2%/*}" = "$home/config" ] && ! as_user test -x "${2%/*}"; then echo "file ${2%/*}"; else echo "file $2"; fi
  fi
  shift 2
done
for dir in "$lock" "$second" "$raft"; do
  if [ -n "$user" ] && [ -d "$dir" ] && { ! as_user test -x "$dir" || is_lasting unreadable_in "$dir"; }; then echo "file $dir"; fi
done

held=
for file in "$lock"/*; do
  case $file in */LOCK) ;; *) if [ -e "$file" ]; then held=yes; fi ;; esac
done
if [ -z "$held" ] || is_lasting damage_in_database "$lock" "$runs"; then echo store
elif [ -n "$second" ] && is_lasting damage_in_database "$second" "$runs"; then echo store; fi
if [ -e "$half" ]; then echo half; fi
if [ -e "$led" ]; then echo client; fi
if [ ! -d "$raft" ] || is_lasting damage_in_raft "$raft"; then echo raft; fi
