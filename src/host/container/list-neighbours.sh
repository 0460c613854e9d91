#!/bin/sh
# Prints the sequencer's names and ports, and `container ID|NAME|NETWORK MODE|DEPENDS ON|NETWORKS` for each running one.
set -eu
held=$1 names=$2
[ -e "$held" ] || exit 0
{ read -r project; read -r service; } < "$held"
echo "service $service"
[ ! -e "$names" ] || cat -- "$names"
own=$(docker ps --quiet --no-trunc --filter "label=com.docker.compose.project=$project" --filter "label=com.docker.compose.service=$service")
[ -n "$own" ] || exit 0
echo "id $own"
# shellcheck disable=SC2016,SC2046 # Docker's own variables, and one word for each container.
docker inspect --format 'container {{.Id}}|{{.Name}}|{{.HostConfig.NetworkMode}}|{{index .Config.Labels "com.docker.compose.depends_on"}}|{{range $name, $_ := .NetworkSettings.Networks}}{{$name}} {{end}}' \
  $(docker ps --quiet)
