#!/bin/sh
# Runs the command that follows the parameter with its input from the named pipe $inlet.
set -eu
inlet=$1
shift
rm -f -- "$inlet"
mkfifo -m 600 "$inlet"
chown --reference="${inlet%/*}" "$inlet"
# shellcheck disable=SC2094 # With both ends open, the open does not wait for a sender.
exec 3<> "$inlet" 4< "$inlet"
tries=0
while [ -p "$inlet" ]; do
  tries=$((tries + 1))
  # The sender has a minute to connect.
  if [ "$tries" -gt 600 ]; then
    rm -f -- "$inlet"
    echo 'no stream came from the source' >&2
    exit 74
  fi
  sleep 0.1
done
exec 3>&-
exec "$@" <&4 4<&-
