#!/bin/sh
# Gets an image, pins it, and prints its content, that of the member's, and what its program says.
set -eu
image=$1 member=$2
. about-binary.sh
. image-content.sh
# A tag from a registry may have moved there. An image that was built or loaded here is asked of no registry.
if [ "$(docker image inspect --format '{{len .RepoDigests}}' "$image" 2>/dev/null)" != 0 ]; then
  docker pull --quiet "$image" >/dev/null || docker image inspect "$image" >/dev/null
fi
pinned=$(pin_image "$image" "$image")
program=$(docker inspect --format '{{index .Config.Entrypoint 3}}' "$member")
echo "pinned $pinned"
echo "program $program"
echo "binary $(image_content "$pinned")"
echo "running $(image_content "$(docker inspect --format '{{.Image}}' "$member")")"
about_program docker run --rm --network none --entrypoint "$program" "$pinned"
