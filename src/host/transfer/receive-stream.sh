#!/bin/sh
# Runs the command that follows the parameter with its input from the named pipe $inlet.
set -eu
inlet=$1
shift
new=$inlet.new
rm -f -- "$inlet" "$new"
mkfifo -m 600 "$new"
chown --reference="${inlet%/*}" "$new"
# shellcheck disable=SC2094 # With both ends open, the open does not wait for a sender.
exec 3<> "$new" 4< "$new"
# The sender writes as soon as it sees the name, so the pipe gets that name only when it has a reader.
mv -fT -- "$new" "$inlet"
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
