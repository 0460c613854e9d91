#!/bin/sh
# Prints whether Compose would make the container again as it is, the room for a copy of its $home, and the project's files.
set -eu
container=$1 home=$2 genesis=$3 project=$4 service=$5 folder=$6 copy=$7
about() { docker inspect --format "$1" "$container"; }
label() { about "{{index .Config.Labels \"com.docker.compose.$1\"}}"; }
files=$(label project.config_files)
echo "genesis $(docker exec "$container" cat -- "$genesis" | base64 -w 0)"
echo "kilobytes $(du -sk "/proc/$(about '{{.State.Pid}}')/root$home" | cut -f 1)"
echo "files $files"
cd "$folder" 2>/dev/null || exit 0
echo "free $(df -Pk . | awk 'NR == 2 { print $4 }')"
[ ! -e "$copy" ] || echo 'taken yes'
echo "tagged $(docker image inspect --format '{{.Id}}' "$(about '{{.Config.Image}}')" 2>/dev/null)"
export COMPOSE_FILE="$files" COMPOSE_PATH_SEPARATOR=,
# Each Compose has a hash of its own for the settings of a service.
for compose in 'docker compose' docker-compose; do
  # shellcheck disable=SC2086 # The program may have two words.
  hash=$(timeout 20 $compose --project-name "$project" --project-directory . config --hash "$service" 2>/dev/null </dev/null) || continue
  [ "${hash##* }" != "$(label config-hash)" ] || echo "compose $compose"
done
IFS=,
for file in $files; do [ ! -f "$file" ] || echo "text $(base64 -w 0 < "$file") $file"; done
