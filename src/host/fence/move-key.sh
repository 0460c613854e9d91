#!/bin/sh
# Moves the sequencer's key, or the genesis of a sequencer with a KMS, aside or back.
set -eu
key=$1 aside=$2 to=$3 by=$4
. public-key.sh
# A program that starts without its key may make a new one in the same place, as the entrypoints of some images do.
# That key is moved away, so that it is never taken for the chain's.
identity() { if [ "$by" = content ]; then sha256sum < "$1"; else public_key "$1"; fi; }
if [ -e "$key" ] && [ -e "$aside" ] && [ "$(identity "$key")" != "$(identity "$aside")" ]; then
  mv -f "$key" "$key.of-another-key"
fi
case $to in
  aside) if [ -e "$key" ]; then mv -f "$key" "$aside"; fi ;;
  back) if [ ! -e "$key" ]; then
      if [ ! -e "$aside" ]; then echo "the key is neither at $key nor at $aside" >&2; exit 1; fi
      mv -f "$aside" "$key"
    fi ;;
esac
sync "${key%/*}"
