#!/bin/sh
# Reads one command a line, runs each through the script $launch in its own process group, and marks its end on both outputs,
# right after the command's own output: `MARK CODE` on stdout and `MARK` on stderr, each with a newline.
launch=$1
# shellcheck disable=SC2034 # The lines use it in place of a newline.
nl='
'
while IFS= read -r line; do
  eval "set -- $line"
  mark=$1 fed=$2 in=$3
  shift 3
  [ "$fed" != become ] || exec "$@"
  if [ "$fed" = fed ]; then printf %s "$in" | setsid sh -c "$launch" evha "$mark" "$@"
  else setsid sh -c "$launch" evha "$mark" "$@" </dev/null; fi
  printf '%s %s\n' "$mark" "$?"
  in=
  printf '%s\n' "$mark" >&2
done
