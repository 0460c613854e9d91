#!/bin/sh
# Makes the directories of a new execution client, its user, and a JWT secret of this host. Safe to repeat. The $mark
# comes first and says what is evha's. $user is '' for a container, which runs with $ids.
set -eu
mark=$1 run=$2 unit=$3 data=$4 user=$5 ids=$6 copy=$7 secret=$8 owner=$9
. atomic-write.sh
umask 022
mkdir -p "${copy%/*}" "${secret%/*}" "${data%/*}"
if [ ! -e "$mark" ]; then
  if [ -d "$data" ]; then made=; else made=$data; fi
  write_atomic "$mark" "$(printf 'run %s\nunit %s\ndata %s\nmade %s\njwt %s' "$run" "$unit" "$data" "$made" "$secret")"
fi
if [ -n "$user" ]; then
  id -u "$user" >/dev/null 2>&1 || useradd --system --home-dir "$data" --no-create-home --shell /usr/sbin/nologin "$user"
  ids=$(id -u "$user"):$(id -g "$user")
fi
[ -d "$data" ] || mkdir -m 0750 "$data"
chown -h "$ids" "$data"
umask 077
[ -s "$copy" ] || write_atomic "$copy" "$(od -A n -N 32 -t x1 /dev/urandom | tr -d ' \n')"
chown -h "$ids" "$copy"
# The service user may put a link there.
rm -f -- "$secret.new"
(set -C; write_atomic "$secret" "$(cat "$copy")")
[ -z "$owner" ] || chown -h "$owner" "$secret"
