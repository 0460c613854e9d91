#!/bin/sh
# Pins what this host has under a name, and what the registry has. Prints `own` and `registry`, each with the pinned name, the
# content and Docker's digest; or `refused` and why the registry gave nothing. It moves no tag, and runs neither image.
set -eu
image=$1
. image-content.sh
command -v docker > /dev/null || exit 0
echo 'docker yes'

found() {
  pinned=$(pin_image "$2" "$image")
  echo "$1 $pinned $(image_content "$pinned") $3"
}

refused() {
  echo "refused $(printf %s "$1" | tail -n 1 | cut -c 1-200)"
  exit 0
}

first_digest() { printf %s "$1" | grep -o 'sha256:[0-9a-f]\{64\}' | head -n 1; }

# The daemon knows its proxies and its registries without TLS, and only the client knows the logins.
ask_registry() {
  said=$(curl -q -sS -m 30 --noproxy '*' --unix-socket /var/run/docker.sock "http://docker/distribution/$image/json" 2>&1) || :
  case $said in '{"Descriptor"'*) digest=$(first_digest "$said") && return ;; esac
  ours="\"architecture\": \"$(docker version --format '{{.Server.Arch}}')\""
  digest=$(first_digest "$(timeout 30 docker manifest inspect --verbose "$image" 2> /dev/null |
    awk -v ours="$ours" '/"Descriptor"/ { entry = "" } { entry = entry $0 } index($0, ours) { print entry; exit }')")
  [ -n "$digest" ] || refused "$(printf %s "$said" | sed 's/^{"message":"\(.*\)"}$/\1/; s/\\n/ /g; s/\\//g')"
}

hold_image "$image" 2> /dev/null || exit 0
digest=
case $image in *@*) digest=${image#*@} ;; esac
if id=$(docker image inspect --format '{{.Id}}' "$image" 2> /dev/null); then
  found own "$image" "${digest:-$id}"
  if is_pinned "$image"; then exit 0; fi
  [ -n "$digest" ] || ask_registry
fi
# A pull by digest leaves the tag where it is.
wanted=$image
[ -z "$digest" ] || wanted=$(printf %s "${image%@*}" | sed 's/:[^/]*$//')@$digest
said=$(docker pull "$wanted" 2>&1) || refused "$said"
found registry "$wanted" "${digest:-$(printf '%s\n' "$said" | sed -n 's/^Digest: //p')}"
# With containerd's store Docker 26 leaves some pulled images out of its list. `hold_image` finds those by this tag.
docker tag "$pinned" "$pinned-pulled"
# This tag is new. At the next release it would be stale, and look like the operator's own.
[ -n "$digest" ] || docker rmi "$image" > /dev/null || :
