# shellcheck shell=sh
# Docker gives a container the lowest free address of its network. A client that starts while the sequencer's container is down
# could take that one's address, by which full nodes may know the sequencer. So an idle container keeps the address meanwhile.

# Docker 29 prints `invalid IP` for none.
address_of() { docker inspect --format '{{range .NetworkSettings.Networks}}{{println .IPAddress}}{{end}}' "$1" | sed -n '1 { s/^[^0-9].*//; p; }'; }

# `container_at_risk HELD_FILE CLIENT` prints the sequencer's container if its address is lower than the client's.
container_at_risk() (
  [ -e "$1" ] && [ -n "$2" ] || exit 0
  { read -r project; read -r service; } < "$1"
  own=$(docker ps --quiet --filter "label=com.docker.compose.project=$project" --filter "label=com.docker.compose.service=$service" | head -n 1)
  [ -n "$own" ] && at=$(address_of "$own") && [ -n "$at" ] || exit 0
  [ "$({ echo "$at"; address_of "$2"; } | sort -V | head -n 1)" != "$at" ] || echo "$own"
)

# `keep_address CONTAINER SECONDS`, once that container's stop has begun.
keep_address() (
  timeout 10 docker wait "$1" > /dev/null
  # shellcheck disable=SC2046 # A network and an image.
  set -- "$@" $(docker inspect --format '{{.HostConfig.NetworkMode}} {{.Image}}' "$1")
  docker run --detach --rm --name "evha-address-$1" --read-only --cap-drop ALL --log-driver none --no-healthcheck \
    --network "$3" --entrypoint /bin/sh "$4" -c "sleep $2" > /dev/null
)

free_address() { [ -z "$1" ] || docker rm --force "evha-address-$1" > /dev/null 2>&1 || :; }
