#!/bin/sh
# Prints how a running execution client was started, as labelled lines. $container is its container, or ''.
set -eu
pid=$1 container=$2 open=$3
process=/proc/$pid
ids=$(awk '$1 == "Uid:" { user = $3 } $1 == "Gid:" { print user ":" $3 }' "$process/status")
echo "ids $ids"
if [ -n "$container" ]; then
  # shellcheck disable=SC2016 # Docker's own variables.
  docker inspect --format '{{printf "image %s\nreference %s\n" .Image .Config.Image}}{{with .HostConfig}}{{if .Memory}}{{printf "limit --memory=%v\n" (json .Memory)}}{{end}}{{range .Ulimits}}{{printf "limit --ulimit=%s=%v:%v\n" .Name (json .Soft) (json .Hard)}}{{end}}{{end}}' "$container"
  # shellcheck disable=SC2016
  docker inspect --format '{{range .Mounts}}{{printf "mount %s:%s\n" .Source .Destination}}{{end}}{{range $key, $value := .Config.Labels}}{{printf "label:%s %s\n" $key (json $value)}}{{end}}' "$container"
else
  echo "user $(id -n -u "${ids%:*}")"
  unit=$(sed -n 's|^[^:]*:[^:]*:/system[.]slice/\([^/@]*[.]service\)$|\1|p' "$process/cgroup" | head -n 1)
  echo "unit $unit"
  awk '/^Max open files/ { print "files " $4 ":" $5 }' "$process/limits"
fi
echo "words $(base64 -w 0 < "$process/cmdline")"
echo "variables $(base64 -w 0 < "$process/environ")"
echo "program $(readlink "$process/exe" | sed 's/ (deleted)$//' | base64 -w 0)"
echo "directory $(readlink "$process/cwd" | base64 -w 0)"
. client-directory.sh
if open_data "$pid" "$open" 2>/dev/null; then
  echo "data $(printf %s "$named" | base64 -w 0)"
  echo "kib $(timeout 10 du -s -k "$data/." 2>/dev/null | cut -f 1)"
fi
