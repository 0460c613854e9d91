#!/bin/sh
# Runs the Bash program on standard input in an empty network, and ends every process of it afterwards. Its arguments follow the parameters.
# The build is the program $binary, or else the image $image; `present` names the image of the container $member.
# That program finds in its environment:
#   dir      a directory in memory; the node's user may write to its `homes`
#   asNode   the words that run a program as the node's user, or in a container of the image
#   program  the node's program there
set -eu
dir=$1 user=$2 binary=$3 image=$4 member=$5 seconds=$6
shift 6
. image-content.sh
container=$member-apart
clean() {
  [ -z "$image" ] || docker rm --force --volumes "$container" > /dev/null 2>&1 || :
  rm -rf -- "$dir"
}
trap clean EXIT
trap 'exit 1' HUP INT PIPE TERM
clean
mkdir -m 700 "$dir" "$dir/homes"
cat > "$dir/program"
# The member on this host matters more, also when memory runs out.
{ echo 1000 > /proc/self/oom_score_adj; } 2> /dev/null || :
set -- unshare --pid --fork --kill-child nice bash "$dir/program" "$@"

if [ -z "$image" ]; then
  user=$(id -nu -- "${user:-root}")
  chown "$user" "$dir/homes"
  chmod 711 "$dir"
  program=$binary asNode="runuser -u $user --"
  digest=$(sha256sum < "$program")
  set -- unshare --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
else
  [ "$image" != present ] || image=$(docker inspect --format '{{.Image}}' "$member")
  hold_image "$image"
  # The image chooses its user. No user of the host can pass $dir.
  chmod 777 "$dir/homes"
  program=$(docker inspect --format '{{index .Config.Entrypoint 3}}' "$member") asNode="docker exec $container"
  # It ends by itself if this script is killed.
  docker run --detach --rm --name "$container" --network none --no-healthcheck --log-driver none --oom-score-adj 1000 \
    --volume "$dir/homes:$dir/homes" --entrypoint /bin/sh "$image" -c "sleep $seconds" > /dev/null
  digest=$(docker cp --follow-link "$container:$program" - | tar -xO | sha256sum)
  set -- nsenter --target "$(docker inspect --format '{{.State.Pid}}' "$container")" --net "$@"
fi
echo "build ${digest%% *}"
export dir asNode program
cd /
timeout --foreground -s KILL "$seconds" "$@"
