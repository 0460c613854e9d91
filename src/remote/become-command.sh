# shellcheck shell=sh disable=SC2154 # The including script names its variables in $own.
# Does the same as `exec "$@"` in a shell called `evha`. If the command is itself a shell called `evha` with a script,
# this shell runs the script without its own variables, which saves the host a program.
if [ "$1 $2 $4" = 'sh -c evha' ]; then
  script=$3
  shift 4
  eval "unset script own $own; $script"
  exit
fi
exec "$@"
