#!/bin/sh
# Prints what a host has of the needs of a member in a container, and its declared ports, as `key value` lines.
set -eu
. declared-ports.sh
if ! command -v docker >/dev/null; then echo 'docker none'; exit 0; fi
case $(docker --version 2>&1) in *[Pp]odman*) echo 'docker podman'; exit 0 ;; esac
if ! info=$(docker info --format '{{.Swarm.LocalNodeState}} {{.SecurityOptions}}' 2>&1); then
  echo "silent $(printf %s "$info" | tail -n 1)"
  exit 0
fi
case $info in active*) echo 'docker swarm' ;; *rootless*) echo 'docker rootless' ;; esac
docker compose version >/dev/null 2>&1 || docker-compose version >/dev/null 2>&1 || echo 'compose none'
declared_ports
