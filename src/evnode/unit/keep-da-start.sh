#!/bin/sh
# Runs beside a member, and keeps in $file the DA height from which its next start reads DA. That height is recent, so
# DA still has it, and no block lies below it that the member has not yet seen there.
set -eu
host=$1 port=$2 store=$3 file=$4 every=$5
. own-path.sh

ask() {
  # shellcheck disable=SC2016 # Bash expands these.
  timeout 5 bash -c 'exec 3<> "/dev/tcp/$0/$1"
    printf "POST /evnode.v1.StoreService/%s HTTP/1.0\r\nContent-Type: application/json\r\nContent-Length: %s\r\n\r\n%s" "$2" "${#3}" "$3" >&3
    head -c 65536 <&3' "$host" "$port" "$1" "$2"
}

counter() {
  ask GetMetadata "{\"key\":\"$1\"}" | sed -n 's|.*"value": *"\([A-Za-z0-9+/]\{11\}=\)".*|\1|p' | head -n 1 | base64 -d | od -An -tu8 | tr -cd 0-9
}

# A store that lost its last writes with the power would need an older height, so they go to the disk first.
keep() {
  find "$store/" -maxdepth 1 -name '*.mem' -type f -exec sync -d -- {} + &&
    printf 'EVHA_DA_START=%s\n' "$1" > "$file.new" && sync -d -- "$file.new" && mv -fT -- "$file.new" "$file"
}

# DA had the height $at before any block above $head was made. So $at is safe once the member has included $head.
at='' head=''
while sleep "$every" && kill -0 "$MAINPID"; do
  included=$(counter d)
  [ -n "$included" ] || continue
  if [ -n "$at" ] && [ -n "$head" ]; then
    [ "$included" -ge "$head" ] || continue
    [ "$(cat "$file" || :)" = "EVHA_DA_START=$at" ] || keep "$at" || continue
  fi
  at=$(counter "rhb/$included/h")
  head=$(ask GetState '{}' | sed -n 's|.*"lastBlockHeight": *"\([0-9]\{1,18\}\)".*|\1|p' | head -n 1)
done
