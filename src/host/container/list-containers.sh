#!/bin/sh
# Prints Docker and its running containers; $template chooses the fields of a container.
set -eu
template=$1
. declared-ports.sh
. one-line.sh
command -v docker >/dev/null || { echo 'docker none'; exit 0; }
echo "docker $(docker --version 2>&1 | head -n 1)"
if ! info=$(docker info --format '{"swarm":{{json .Swarm.LocalNodeState}},"security":{{json .SecurityOptions}}}' 2>&1); then
  echo "silent $(printf %s "$info" | tail -n 1)"
  exit 0
fi
echo "engine $info"
declared_ports
running=$(docker ps --quiet --no-trunc)
[ -n "$running" ] || exit 0
# shellcheck disable=SC2086 # One word for each container.
docker inspect --format "container $template" $running
# shellcheck disable=SC2086 # The same.
for pid in $(docker inspect --format '{{.State.Pid}}' $running); do
  [ -e "/proc/$pid/cmdline" ] || continue
  one_line "process $pid $(readlink "/proc/$pid/exe" || :)"
  one_line "directory $pid $(readlink "/proc/$pid/cwd" || :)"
  echo "words $pid $(base64 -w 0 < "/proc/$pid/cmdline")"
  own=$(tr '\0' '\n' < "/proc/$pid/environ" | sed -n 's/^HOME=//p')
  for genesis in "/proc/$pid/root${own%/}"/.[!.]*/config/genesis.json; do
    home=${genesis%/config/genesis.json}
    [ ! -e "$genesis" ] || one_line "home $pid ${home#"/proc/$pid/root"}"
  done
done
