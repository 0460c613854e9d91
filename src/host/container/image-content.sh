# shellcheck shell=sh
# `image_content IMAGE` prints a digest that is the same in Docker's classic store and in containerd's, unlike the id.
image_content() {
  content=$(docker image inspect --format '{{json .RootFS.Layers}} {{json .Config.Env}}' "$1") || return 1
  printf %s "$content" | sha256sum | cut -d ' ' -f 1
}

# `pin_image IMAGE NAME` gives the image a tag that no pull moves, and prints it. `docker save` drops a name with a digest.
pin_image() {
  name=${2%@*}
  case ${name##*/} in *:*) ;; *) name=$name:latest ;; esac
  digest=$(image_content "$1") || return 1
  name=${name%-evha-????????????}-evha-$(printf %s "$digest" | cut -c 1-12)
  docker tag "$1" "$name" && echo "$name"
}
