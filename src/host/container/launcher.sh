#!/bin/sh
# evha: a node in a container
# The unit of this host starts this file like the node's own program. It runs the container of docker-compose.yml beside it:
# "docker compose logs -f" in this directory follows the node. Flags are changed in the unit, the image in docker-compose.yml.
set -eu
here=$(dirname -- "$(readlink -f -- "$0")")
name=$(basename -- "$here")
member=$name-member
door=/run/$name.door
# Names a container that was left before Docker had cleared it up.
clears=/run/$name.clears
# Exists after Docker has refused to start the operator's own container.
refused=/run/$name.refused

. image-content.sh

# Before Compose makes a container that may get the key.
holdImage() { hold_image "$(sed -n "s/^ *image: *[\"']\{0,1\}\([^\"' ]*\).*/\1/p" "$here/docker-compose.yml" | head -n 1)"; }

compose() {
  if docker compose version >/dev/null 2>&1; then set -- docker compose "$@"; else set -- docker-compose "$@"; fi
  timeout "${limit:-0}" "$@"
}

# Whether the member's container was made from this compose file with these words for its node.
isMade() {
  made=
  { read -r made < "$here/made"; } 2>/dev/null || :
  stamp=$({ cat "$here/docker-compose.yml"; printf '%s\n' "$@"; } | sha256sum)
  [ "$made" = "$stamp" ]
}

# A container that was started ahead waits with its node to read from this pipe: a start in the window only lets it go.
waits=$(sed -n 's/^ *EVHA_WAITS: "\(.*\)"$/\1/p' "$here/docker-compose.yml")

# Away first: a container that comes to the pipe only now finds none, and does not wait.
release() {
  mv "$waits" "$waits.open" 2>/dev/null || return 1
  : <> "$waits.open"
  since=$(date -r "$waits.open" +%s)
  rm -f "$waits.open"
}

# The node has the machine for itself while it starts. Its log has all lines since it began to wait, so none is lost.
follow() {
  sleep 1
  docker start "$member" >/dev/null
  docker logs --follow --since "$since" "$member" || :
  return "$(docker wait "$member")"
}

# A question finds no container while a start makes it again, and must not make one of its own then.
locked() { (flock 9 && "$@") 9< "$here"; }

make() {
  if isMade "$@" && docker inspect "$member" >/dev/null 2>&1; then return 0; fi
  holdImage || return 1
  rm -f "$here/made"
  # Compose v1 crashes on Docker 26 and later when it replaces a container.
  if ! docker compose version >/dev/null 2>&1; then
    cleared "$member"
    docker rm "$member" >/dev/null 2>&1 || :
  fi
  (
    umask 077
    {
      printf '{"services":{"node":{"command":['
      comma=
      for word in "$@"; do
        printf '%s"%s"' "$comma" "$(printf %s "$word" | sed 's/[\\"]/\\&/g; s/\$/$$/g')"
        comma=,
      done
      printf ']}}}\n'
    } > "$here/docker-compose.override.yml"
    cd "$here"
    compose up --no-start >&2
  )
  printf '%s\n' "$stamp" > "$here/made"
}

about() {
  docker inspect --format '{{.Image}} {{.Config.Image}} {{index .Config.Entrypoint 3}} {{index .Config.Labels "evha.home"}} {{.State.Running}}' "$member" 2>/dev/null
}

# The operator's own container, by what Compose calls it: it may have been made again since.
held() {
  [ -e "$here/held" ] || return 0
  { read -r project; read -r service; read -r folder; read -r data; read -r listen; read -r inside; } < "$here/held"
  docker ps --all --quiet --no-trunc --filter "label=com.docker.compose.project=$project" \
    --filter "label=com.docker.compose.service=$service" | head -n 1
}

# Runs a client that is attached to the container $1. The client would leave at a signal, so the container is stopped instead:
# the last lines of the node and its exit code come through.
attached() {
  one=$1
  shift
  trap 'again=yes; stopping' TERM INT HUP
  "$@" &
  client=$! again=yes
  while [ -n "$again" ]; do
    again= code=0
    wait "$client" || code=$?
  done
  exit "$code"
}

stopping() { docker stop -t 45 "$one" >/dev/null 2>&1 & }

# The same for a container that stays. Docker tells the exit code of its node at once and needs a while longer to clear up, which
# only the next start has to wait for. Where it tells none, the container had ended before.
kept() {
  cleared "$1"
  stopping() {
    since=$(date +%s)
    code=$({ { ending & } | { read -r told; echo "$told"; }; } 2>/dev/null)
    [ -n "$code" ] || return 0
    printf '%s\n' "$one" > "$clears"
    exit "$code"
  }
  attached "$@"
}

ending() {
  docker events --since "$since" --filter "container=$one" --filter event=die --format '{{.Actor.Attributes.exitCode}}' &
  docker stop -t 45 "$one" >/dev/null
  echo
}

# A container that Docker still clears up counts as running, and would not be started.
cleared() {
  { read -r left < "$clears"; } 2>/dev/null || return 0
  rm -f "$clears"
  [ "$left" != "$1" ] || timeout 10 docker wait "$1" >/dev/null || :
}

# Runs the image in a container that is no member. It also gets the home that it was asked for.
other() {
  case $asked/ in / | "$home"/*) ;; *) [ ! -d "$asked" ] || set -- --volume "$asked:$asked" "$@" ;; esac
  docker run --rm --volumes-from "$member" "$@"
}

# A container that runs answers in a third of the time, and the window waits for one answer. Returns when the question
# has died with that container.
within() {
  said=$(mktemp -d) code=0
  docker exec "$@" > "$said/out" 2> "$said/err" || code=$?
  if [ "$code" -gt 124 ] || grep -q '^Error response from daemon\|^Error: No such' "$said/err"; then
    rm -r "$said"
    return 0
  fi
  cat "$said/out"
  cat "$said/err" >&2
  rm -r "$said"
  exit "$code"
}

# withSettings FUNCTION WORD...: gives the container the database settings that a question has as variables (store-settings.sh).
# This shell may have dropped their names, if the program has a dash in its own.
withSettings() {
  runs=$1
  shift
  while IFS= read -r setting; do
    case $setting in "${program##*/}"_DB_*) set -- "--env=$setting" "$@" ;; esac
  done <<SETTINGS
$(tr '\0' '\n' < "/proc/$$/environ")
SETTINGS
  "$runs" "$@"
}

# A node on the host's network under the name $1. A killed launcher leaves its container, so that one ends first.
beside() {
  one=$1
  shift
  docker rm --force "$one" >/dev/null 2>&1 || :
  attached "$one" other --name "$one" --log-driver none --network host --entrypoint "$program" "$image" "$@"
}

# The member's container runs only with Raft's permit. This one, named $1, has the same settings and ends with its unit.
likeMember() {
  one=$1
  shift
  holdImage || exit 1
  docker rm --force "$one" >/dev/null 2>&1 || :
  cd "$here"
  # Compose v1 links it to a running container of its project, and Docker refuses links on the host's network.
  [ "$isUp" != true ] || docker compose version >/dev/null 2>&1 || export COMPOSE_PROJECT_NAME="$one"
  attached "$one" compose run --rm -T --name "$one" --entrypoint "$program" "$@"
}

withoutRaft() {
  keepNames
  likeMember "$member-single" node "$@"
}

# A container cannot join the network of its caller, so it gets the same addresses in an empty one before its node starts.
alone() {
  one=$member-trial ready=$asked/network-is-ready
  rm -f "$ready"
  docker rm --force "$one" >/dev/null 2>&1 || :
  (
    tries=0
    until pid=$(docker inspect --format '{{.State.Pid}}' "$one" 2>/dev/null) && [ "$pid" != 0 ]; do
      tries=$((tries + 1))
      [ "$tries" -lt 150 ] || exit 1
      sleep 0.1
    done
    ip -o addr show dev lo | while read -r number device family address rest; do
      nsenter --target "$pid" --net ip addr add "$address" dev lo 2>/dev/null || :
    done
    : > "$ready"
    systemd-notify --ready
  ) &
  raft=${EVHA_RAFT_DIR:-$asked}
  attached "$one" other --name "$one" --volume "$raft:$raft" --network none --entrypoint /bin/sh "$image" \
    -c 'while [ ! -e "$1" ]; do sleep 0.1; done; shift; exec "$@"' sh "$ready" "$program" "$@"
}

for proxy in /usr/lib/systemd/systemd-socket-proxyd /lib/systemd/systemd-socket-proxyd; do [ ! -x "$proxy" ] || break; done

# Listens at $2 in the network of the process $1, and passes connections to $4 in the network of the process $3.
pass() {
  exec nsenter --target "$1" --net systemd-socket-activate --listen "$2" \
    nsenter --target "$3" --net "$proxy" --connections-max=4096 "$4" 2>/dev/null
}

# While a node runs on the host's network in the place of the operator's container, that container's names lead to it.
# The unit outlasts a restart of the node, so that the address behind the names stays.
keepNames() {
  [ -e "$here/names" ] || return 0
  (sleep 1 && systemd-run --quiet --collect --unit="$name-names" --property=Restart=always --property=RestartSec=5 \
    --property="ExecStopPost=-$(command -v docker) rm --force $name-names" "$0" evha-names) >/dev/null 2>&1 &
}

# A container that does nothing has the names; the host listens in its network.
names() {
  holder=$name-names first=yes
  docker rm --force "$holder" >/dev/null 2>&1 || :
  while read -r kind network aliases; do
    [ "$kind" = network ] || continue
    set --
    for alias in $aliases; do set -- "$@" "--${first:+network-}alias=$alias"; done
    if [ -n "$first" ]; then
      docker create --name "$holder" --interactive --read-only --cap-drop ALL --log-driver none --no-healthcheck \
        --network "$network" "$@" --entrypoint /bin/sh "$image" -c 'read -r never' >/dev/null
    else
      docker network connect "$@" "$network" "$holder"
    fi
    first=
  done < "$here/names"
  docker start "$holder" >/dev/null
  pid=$(docker inspect --format '{{.State.Pid}}' "$holder")
  while read -r kind port target; do
    [ "$kind" != port ] || pass "$pid" "0.0.0.0:$port" 1 "$target" &
  done < "$here/names"
  docker wait "$holder"
}

# Passes the connections of a socket to the port $2 of the container $1. Its address may change with each of its starts,
# so this ends then, and the socket starts it again. A container that is down refuses.
reach() {
  since=$(date +%s.%N)
  # Docker 29 prints `invalid IP` for none.
  at=$(docker inspect --format '{{range .NetworkSettings.Networks}}{{println .IPAddress}}{{end}}' "$1" 2>/dev/null | awk '/^[0-9]/ { print; exit }')
  docker events --since "$since" --filter "container=$1" --filter event=start --filter event=die 2>/dev/null |
    { read -r line || sleep 1; kill $$; } &
  [ -n "$at" ] || exec "$proxy" 127.0.0.1:1
  exec "$proxy" --connections-max=4096 "$at:$2"
}

# Whether the container $1 would run the sequencer: one mount leads to the door, all others exist, and it has its secrets.
isUsable() {
  [ -n "$1" ] || return 1
  docker inspect --format '{{.State.Running}}{{range .Mounts}}{{printf "\n%s" .Source}}{{end}}' "$1" | {
    read -r runs
    [ "$runs" != true ] || exit 0
    [ ! -e "$here/only" ] || grep -q -x -F "$1" "$here/only" || exit 1
    # After `evha restart --image` it would run the old version.
    [ ! -e "$here/wanted" ] || [ "$(docker inspect --format '{{.Image}}' "$1")" = "$image" ] || exit 1
    hasData=
    while IFS= read -r source; do
      if [ "$(readlink -- "$source")" = "$door" ]; then hasData=yes; else [ -z "$source" ] || [ -e "$source" ] || exit 1; fi
    done
    [ -n "$hasData" ]
  }
}

# Makes a pruned container again from the operator's folder. The chain waits, so Compose has a limit.
remake() {
  (cd "$folder" && limit=20 compose --project-name "$project" up --no-start --no-deps --no-build "$service" >&2) || :
  container=$(held)
  [ -n "$container" ] || return 0
  if isUsable "$container" && [ "$(docker inspect --format '{{.Image}}' "$container")" = "$image" ]; then return 0; fi
  # On a new volume it would begin a chain of its own, and a tag that has moved would upgrade the node.
  docker rm "$container" >/dev/null
  container=
}

own() {
  docker start --attach "$container" && return 0
  code=$?
  [ -z "$(docker inspect --format '{{.State.Error}}' "$container" 2>/dev/null)" ] || : > "$refused"
  return "$code"
}

# Docker finds the data only while the door stands, so nobody but this can start the old sequencer.
# Housekeeping may have removed what the operator's container needs; then the sequencer runs as a member would.
hold() {
  { read -r project; read -r service; read -r folder; read -r data; read -r listen; read -r inside; } < "$here/held"
  container=$(held)
  [ -n "$container" ] || [ -e "$here/only" ] || remake
  if rm "$refused" 2>/dev/null || ! isUsable "$container"; then
    echo "the container of the service $service cannot start, or has an older image; the sequencer runs in $member-single, on the host's network" >&2
    withoutRaft "$@"
  fi
  if [ -e "$here/names" ] && systemctl --quiet is-active "$name-names"; then systemctl stop "$name-names"; fi
  docker update --restart=no "$container" >/dev/null
  cleared "$container"
  if [ "$(docker inspect --format '{{.State.Running}}' "$container")" != true ]; then ln -sfn "$data" "$door"; fi
  (
    tries=0
    until pid=$(docker inspect --format '{{.State.Pid}}' "$container" 2>/dev/null) && [ "$pid" != 0 ]; do
      tries=$((tries + 1))
      [ "$tries" -lt 150 ] || break
      sleep 0.1
    done
    rm -f "$door"
    [ "$pid" != 0 ] || exit 0
    { echo "$listen $inside"; cat "$here/forwards" 2>/dev/null || :; } | while read -r outer inner; do
      pass 1 "$outer" "$pid" "$inner" &
    done
  ) &
  kept "$container" own
}

[ "$#" -gt 0 ] || set -- --help
verb=$1
case $verb in
  evha-make)
    shift
    locked make "$@"
    if [ ! -p "$waits" ]; then
      mkdir -p "$(dirname -- "$waits")"
      mkfifo -m 600 "$waits"
    fi
    docker start "$member" >/dev/null
    exit 0
    ;;
  evha-reach) reach "$2" "$3" ;;
  evha-end)
    rm -f "$door"
    # A stop waits for this.
    case $(printenv SERVICE_RESULT) in
      '' | success) exit 0 ;;
      exit-code) docker inspect "$member" >/dev/null 2>&1 || rm -f "$here/made" ;;
      *)
        # Only the client was killed; the node is Docker's.
        [ ! -e "$here/let-go" ] || exit 0
        for one in $(held) "$member" "$member-single"; do docker kill "$one" >/dev/null 2>&1 || :; done
        ;;
    esac
    exit 0
    ;;
esac

# What a member's start costs, the window costs: nothing is asked of Docker before it. A container that is gone is made by the next start.
if [ "$verb" = start ] && isMade "$@" && [ "$(readlink /proc/self/ns/net)" = "$(readlink /proc/1/ns/net)" ]; then
  keepNames
  if release; then kept "$member" follow; fi
  kept "$member" docker start --attach "$member"
fi

makeMissing() { about >/dev/null || make version; }
if ! known=$(about); then
  locked makeMissing
  known=$(about)
fi
read -r image reference program home isUp <<KNOWN
$known
KNOWN
asked=
bytes() { docker cp --follow-link "$member:$program" - | tar -xO; }
case $verb in
  evha-about)
    printf '%s\n' "$known"
    exit 0
    ;;
  evha-names)
    names
    exit 1
    ;;
  evha-way-back)
    other --network none --entrypoint "$program" "$image" start --help >/dev/null
    # The spare needs Compose and its file too.
    (likeMember "$member-trial" node start --help >/dev/null)
    container=$(held)
    [ ! -e "$here/held" ] || isUsable "$container" || echo spare
    exit 0
    ;;
  evha-program)
    bytes
    exit 0
    ;;
  evha-digest)
    { read -r of digest < "$here/digest"; } 2>/dev/null || of=
    if [ "$of" != "$image" ]; then
      digest=$(bytes | sha256sum | cut -d ' ' -f 1)
      printf '%s %s\n' "$image" "$digest" > "$here/digest"
    fi
    echo "$digest"
    exit 0
    ;;
esac

if [ -n "${EVHA_SIGNS_IN:-}" ]; then likeMember "$member-trial" --volume "$EVHA_SIGNS_IN:$EVHA_SIGNS_IN" node "$@"; fi

isStart= next=
case $verb in start | run | node) isStart=yes ;; esac
for word in "$@"; do
  case $word in
    --help | -h) isStart= ;;
    --home=*) asked=$(printf %s "$word" | cut -c 8-) ;;
    *) [ -z "$next" ] || asked=$word ;;
  esac
  next=
  [ "$word" != --home ] || next=yes
done

if [ -z "$isStart" ]; then
  case $asked/ in / | "$home"/*) [ "$isUp" != true ] || withSettings within "$member" "$program" "$@" ;; esac
  withSettings other --network none --entrypoint "$program" "$image" "$@"
  exit
fi
[ "$(readlink /proc/self/ns/net)" = "$(readlink /proc/1/ns/net)" ] || alone "$@"
[ "$asked" = "$home" ] || beside "$member-$(printf %s "$asked" | cksum | cut -d ' ' -f 1)" "$@"
if [ -e "$here/held-words" ] && printf '%s\0' "$@" | cmp -s - "$here/held-words"; then hold "$@"; fi
# withoutRaftWord in full-node.ts
case " $* " in *' --evnode.raft.enable=false '*) withoutRaft "$@" ;; esac
locked make "$@"
keepNames
kept "$member" docker start --attach "$member"
