#!/bin/sh
# Copies the $home of a container to $copy, and lets Compose make the container again from $file.evha-new, which mounts
# that copy. The secret files that follow go from the old container into the new one.
# Exit 3: nothing has changed, and the old container runs.
set -eu
container=$1 home=$2 copy=$3 project=$4 service=$5 folder=$6 files=$7 file=$8 program=$9
shift 9
umask 077
cd "$folder"
export COMPOSE_FILE="$files" COMPOSE_PATH_SEPARATOR=,
# shellcheck disable=SC2086 # The program may have two words.
compose() { timeout 60 $program --project-name "$project" --project-directory . "$@" </dev/null; }
ofService() {
  docker ps --all --quiet --no-trunc --filter "label=com.docker.compose.project=$project" \
    --filter "label=com.docker.compose.service=$service" --filter label=com.docker.compose.oneoff=False
}
old=$(docker inspect --format '{{.Id}}' "$container")
secrets=$copy.secrets before=$file.before-evha

# The new container starts only after this is disarmed, so the old one has the newest block.
back() {
  docker inspect "$old" >/dev/null 2>&1 || exit 1
  for one in $(ofService); do [ "$one" = "$old" ] || docker rm "$one" >/dev/null; done
  cat "$before" > "$file"
  docker start "$old" >/dev/null
  rm -rf -- "$copy" "$secrets" "$before" "$file.evha-new"
  exit 3
}

trap 'rm -f "$file.evha-new"; exit 3' EXIT
[ "$(ofService)" = "$old" ] || { echo "the service $service has more than one container" >&2; exit; }
cp -p "$file" "$before"
mkdir "$copy"
trap back EXIT
cat "$file.evha-new" > "$file"
rm "$file.evha-new"
compose config --quiet
never=
if compose up --help | grep -q -e '--pull '; then never=--pull=never; fi
for secret; do
  mkdir -p "$secrets${secret%/*}"
  docker cp --follow-link "$old:$secret" "$secrets$secret"
done

docker stop -t 45 "$old" >/dev/null
docker cp -a "$old:$home/." "$copy"
sync -f "$copy"
compose up --no-start --no-deps --no-build $never "$service"
new=$(ofService)
docker inspect --format '{{range .Mounts}}{{println .Destination}}{{end}}' "$new" | grep -q -x -F -e "$home"
trap - EXIT
# Only the files: a directory would take its mode along.
for secret; do tar -C "$secrets" -c ".$secret" | docker cp - "$new:/"; done
docker start "$new" >/dev/null
rm -rf -- "$secrets"
