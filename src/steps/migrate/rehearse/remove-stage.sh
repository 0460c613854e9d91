#!/bin/sh
# Removes all that `rehearse --on` has installed. It goes by the names, so it also works after a killed rehearsal.
set -eu
root=$1 name=$2 units=$3 exemptions=$4
. end-guard.sh
[ -e "$root/images-before" ] || exit 0
# A dead-man switch would start a node again.
for pattern in "evha-dead-man-$name-*" "evha-warm-up-$name-*" "evha-smoke-stage-[1-7].*" "evha-frame-stage-[1-7].*"; do systemctl stop "$pattern"; done
# A single sequencer would wait for DA at its stop.
systemctl kill --signal=SIGKILL "$name-[1-7].service" 2>/dev/null || :
systemctl stop "$name-*"
# The route's units have the name of the chain.
chain='rehearsal-????????'
for pattern in "evha-proxy-$chain.*" "evha-forward-$chain-*"; do
  systemctl stop "$pattern"
  find "$units" -maxdepth 2 -name "$pattern" -delete
  systemctl reset-failed "$pattern"
done
for k in 1 2 3 4 5 6 7; do
  spares=$units.attached/$name-$k.service.d
  rm -rf -- "$units/$name-$k.service.d/"*.conf "$spares/"*.conf
  end_guard "$units/evha-guard-$name-$k.service" '' ''
  rm -rf -- "$spares"
  remove_spare_dir "$spares"
done
find "$units" /run/systemd/system -maxdepth 2 \( -name "*$name-[1-7][.-]*" -o -name "evha-smoke-stage-[1-7].*" -o -name "evha-frame-stage-[1-7].*" \) -prune -exec rm -rf -- {} +
[ ! -d "$exemptions" ] ||
  find "$exemptions" \( -name "*$name-[1-7].*" -o -name "evha-proxy-$chain.*" -o -name "evha-forward-$chain-*" \) -delete
systemctl daemon-reload
systemctl reset-failed "*$name-*"
if timeout 10 docker info >/dev/null 2>&1; then
  docker ps --all --quiet --filter "name=^/?$name-[1-7]-" | xargs -r docker rm --force --volumes >/dev/null
  docker images --format '{{.Repository}}:{{.Tag}}' | grep -F -x -f "$root/images" | grep -v -F -x -f "$root/images-before" |
    xargs -r docker rmi >/dev/null
fi
rm -rf -- "/opt/$name-"[1-7] "/run/$name-"[1-7] "/run/$name-"[1-7][.-]* "${root:?}/"[1-7]
[ ! -e "$root/user" ] || userdel "$(cat "$root/user")" || :
rm -rf -- "$root"
