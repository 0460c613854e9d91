#!/bin/sh
# Makes the run's key in $dir. Prints its public half and the addresses of this host.
set -eu
dir=$1 run=$2
umask 077
if ! command -v ssh > /dev/null || ! command -v ssh-keygen > /dev/null; then
  echo 'there is no ssh client' >&2
  # noWay.noClient in run-key.ts
  exit 69
fi
rm -rf -- "$dir"
( umask 022; mkdir -p "${dir%/*}" )
mkdir "$dir"
ssh-keygen -q -t ed25519 -N '' -C "evha $run" -f "$dir/key"
cut -d ' ' -f 1,2 "$dir/key.pub"
hostname -I 2> /dev/null || :
