#!/bin/sh
# Prints `key value` lines about a host's tools and the files of its node. $identity is the node key.
set -eu
tools=$1 binary=$2 unit=$3 genesis=$4 signer=$5 identity=$6 passphrase=$7 store=$8 data=$9 config=${10} raft=${11} dropin=${12} old=${13}
. public-key.sh
. about-binary.sh
. find-missing-mounts.sh
. left-behind.sh
. measure.sh
. now.sh
. store-links.sh
unmeasured() { printf 'unmeasured %s\t%s\n' "$1" "$(echo "$said" | tail -n 1)"; }
# sum KEY FILE
sum() {
  [ -f "$2" ] || return 0
  if said=$({ sha256sum < "$2"; } 2>&1); then echo "$1 ${said%% *}"; else unmeasured "the digest of $2"; fi
}
for tool in $tools; do command -v "$tool" >/dev/null 2>&1 || echo "missing $tool"; done
takes() { ! command -v "$1" >/dev/null 2>&1 || "$@" </dev/null >/dev/null 2>&1 || echo "limited $1"; }
takes find /dev/null -maxdepth 0 -printf '%D'
takes xargs -d '\n' -r true
takes du -s --inodes /dev/null
takes df -P -B 1 /dev/null
takes cmp -i 1 -n 1 /dev/null /dev/null
takes ls -aUN /dev/null
takes tee -p
takes dd iflag=skip_bytes,count_bytes,fullblock oflag=seek_bytes status=none
# These would change or need a file, so they only read their options.
takes cp --sparse=always --reflink=auto --parents --help
takes chmod --reference=/dev/null --help
takes chown --reference=/dev/null --help
takes fallocate --dig-holes --help
takes sha256sum --check --status --help
if tar --version 2>/dev/null | grep -q 'GNU tar'; then echo 'tar gnu'; fi
if command -v systemctl >/dev/null 2>&1; then
  echo "systemd $(systemctl --version 2>&1 | sed -n '1{s/^systemd \([0-9][0-9]*\).*/\1/;p;}')"
fi
about_binary "$binary"
if command -v awk >/dev/null 2>&1; then missing_mounts /etc/fstab /proc/self/mounts "${unit%/*}" "${config%/*}" "$data" "$raft"; fi
if [ -e "$unit" ]; then echo 'unit there'; fi
if [ -e "$config" ]; then echo 'config there'; fi
if [ -e "$raft" ]; then echo 'raft there'; fi
sum genesis "$genesis"
sum signer "$signer"
if [ -f "$signer" ]; then echo "signer-public $(public_key "$signer")"; fi
if [ -e "$signer" ]; then
  real=$(cd "${signer%/*}" && pwd -P)/${signer##*/}
  if cut -d ' ' -f 5 /proc/self/mountinfo | grep -qxF "$real"; then echo 'signer-mount there'; fi
fi
if [ -f "$identity" ]; then echo "nodekey $(public_key "$identity")"; fi
if [ -z "$passphrase" ] || [ -s "$passphrase" ]; then echo 'passphrase there'; fi
if [ -d "$store" ]; then echo 'store there'; fi
if [ ! -d "$data" ]; then :
elif ! said=$(find -L "$data" -name lost+found -prune -o -type f -print -quit 2>&1); then unmeasured 'whether it has data'
elif [ -n "$said" ]; then echo 'any-data there'; fi
if [ -d "$data" ] || [ -L "$data" ]; then linked_dirs "$data" 2>&1 >/dev/null | sed -n 's/^the link /bad-link &/p'; fi
# shellcheck disable=SC2031 # The function has its own variables of these names.
left_behind "$dropin" "$old" "$unit" "$config" "$data"
if [ -d "$data" ]; then
  echo "data $(used --block-size=1 "$data")"
  echo "files $(used --inodes "$data")"
else
  printf '%s 0\n' data files
fi
at=$data
while [ ! -d "$at" ]; do at=$(dirname "$at"); done
echo "free $(free_bytes "$at")"
echo "clock $(now_ms 2>&1 | head -n 1)"
