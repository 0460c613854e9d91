#!/bin/sh
# Copies the $home of a container to $copy, and lets Compose make the container again with the text of $file.evha-new, which
# mounts that copy. The secret files that follow go from the old container into the new one.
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
about() { docker inspect --format "$1" "$old"; }
old=$(docker inspect --format '{{.Id}}' "$container")
policy=$(about '{{with .HostConfig.RestartPolicy}}{{or .Name "no"}}{{if .MaximumRetryCount}}:{{.MaximumRetryCount}}{{end}}{{end}}')
secrets=$copy.secrets before=$file.before-evha part=$copy.part isEdited=

# The new container starts only after this is disarmed, so the old one has the newest block.
back() {
  about '{{.Id}}' >/dev/null 2>&1 || exit 1
  for one in $(ofService); do [ "$one" = "$old" ] || docker rm "$one" >/dev/null; done
  [ -z "$isEdited" ] || mv -f -- "$before" "$real"
  # The copy may have filled the disk, and a start needs room.
  rm -rf -- "$part" "$copy" "$secrets" "$before" "$file.evha-new"
  # Compose v1 renames a container before it replaces it.
  docker rename "$old" "$container" 2>/dev/null || :
  docker update --restart="$policy" "$old" >/dev/null
  docker start "$old" >/dev/null
  exit 3
}

# A watchdog or cron may have started it. The copy would lack its newest blocks, and the node would sign them again.
stayedStopped() {
  [ "$(about '{{.State.Running}} {{.State.StartedAt}}')" != "false $startedAt" ] || return 0
  echo "something started $container during the copy; turn off what restarts it" >&2
  exit 1
}

trap 'rm -f "$file.evha-new"; exit 3' EXIT
[ "$(ofService)" = "$old" ] || { echo "the service $service has more than one container" >&2; exit; }
[ ! -e "$copy" ] || { echo "$copy exists already" >&2; exit; }
real=$(readlink -f -- "$file")
tried=$(IFS=, && for one in $files; do
  [ "$(readlink -f -- "$one")" != "$real" ] || one=$file.evha-new
  printf %s, "$one"
done)
(COMPOSE_FILE=${tried%,} && compose config --quiet)
never=
if compose up --help | grep -q -e '--pull '; then never=--pull=never; fi
trap back EXIT
cp -p "$file" "$before"
rm -rf -- "$part"
mkdir "$part"
for secret; do
  mkdir -p "$secrets${secret%/*}"
  docker cp --follow-link "$old:$secret" "$secrets$secret"
done

docker stop -t 45 "$old" >/dev/null
startedAt=$(about '{{.State.StartedAt}}')
# A node that runs again breaks the copy, and Docker then says only "unexpected EOF".
docker cp -a "$old:$home/." "$part" || { about '{{.Id}}' >/dev/null && stayedStopped; exit 1; }
sync -f "$part"
# The file names the copy only when that is whole, and when no reboot would start the old container any more.
docker update --restart=no "$old" >/dev/null
stayedStopped
mv -T "$part" "$copy"
sync "$folder" "$before"
isEdited=yes
cat "$file.evha-new" > "$file"
sync "$file"
rm "$file.evha-new"
stayedStopped
make() { compose up --no-start --no-deps --no-build $never "$service"; }
if ! make; then
  if about '{{.Id}}' >/dev/null 2>&1; then exit 1; fi
  # Compose has removed the old container, so only the new one can end the pause.
  make || [ -n "$(ofService)" ]
fi
new=$(ofService)
docker inspect --format '{{range .Mounts}}{{println .Destination}}{{end}}' "$new" | grep -q -x -F -e "$home"
trap - EXIT
# Only the files: a directory would take its mode along.
for secret; do tar -C "$secrets" -c ".$secret" | docker cp - "$new:/"; done
docker start "$new" >/dev/null
rm -rf -- "$secrets"
