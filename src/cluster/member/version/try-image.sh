#!/bin/sh
# Prints the content of an image, that of the member's, and what its program says. The program gets neither key nor network.
set -eu
pinned=$1 member=$2
. about-binary.sh
. image-content.sh
hold_image "$pinned"
program=$(docker inspect --format '{{index .Config.Entrypoint 3}}' "$member")
echo "program $program"
echo "binary $(image_content "$pinned")"
echo "running $(image_content "$(docker inspect --format '{{.Image}}' "$member")")"
about_program docker run --rm --network none --entrypoint "$program" "$pinned"
