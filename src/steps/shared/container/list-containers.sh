#!/bin/sh
# Prints Docker and its running containers; $template chooses the fields of a container.
set -eu
template=$1
command -v docker >/dev/null || { echo 'docker none'; exit 0; }
echo "docker $(docker --version 2>&1 | head -n 1)"
if ! info=$(docker info --format '{"swarm":{{json .Swarm.LocalNodeState}},"security":{{json .SecurityOptions}}}' 2>&1); then
  echo "silent $(printf %s "$info" | tail -n 1)"
  exit 0
fi
echo "engine $info"
# shellcheck disable=SC2046,SC2016 # One word for each container, and Docker's own variables.
docker inspect --format '{{range $_, $all := .HostConfig.PortBindings}}{{range $all}}{{printf "declared %s\n" .HostPort}}{{end}}{{end}}' \
  $(docker ps --all --quiet) 2>/dev/null || :
# A service may have no container now.
docker ps --all --format '{{.Label "com.docker.compose.project.working_dir"}}|{{.Label "com.docker.compose.project.config_files"}}' |
  sort -u | while IFS='|' read -r folder files; do
  [ -n "$files" ] && cd "$folder" 2>/dev/null || continue
  export COMPOSE_FILE="$files" COMPOSE_PATH_SEPARATOR=, COMPOSE_PROFILES='*'
  { timeout 10 docker compose config || timeout 10 docker-compose config; } 2>/dev/null </dev/null |
    sed -n -E 's/^[ -]*published: "?([0-9-]+)"?$/declared \1/p; s/^ *- (.*:)?([0-9]+):[0-9]+\/tcp$/declared \2/p'
done
running=$(docker ps --quiet --no-trunc)
[ -n "$running" ] || exit 0
# shellcheck disable=SC2086 # One word for each container.
docker inspect --format "container $template" $running
# shellcheck disable=SC2086 # The same.
for pid in $(docker inspect --format '{{.State.Pid}}' $running); do
  [ -e "/proc/$pid/cmdline" ] || continue
  echo "process $pid $(readlink "/proc/$pid/exe" || :)"
  echo "words $pid $(base64 -w 0 < "/proc/$pid/cmdline")"
  own=$(tr '\0' '\n' < "/proc/$pid/environ" | sed -n 's/^HOME=//p')
  for genesis in "/proc/$pid/root${own%/}"/.[!.]*/config/genesis.json; do
    home=${genesis%/config/genesis.json}
    [ ! -e "$genesis" ] || echo "home $pid ${home#"/proc/$pid/root"}"
  done
done
