# shellcheck shell=sh
# An image's id differs between Docker's classic store and containerd's, and a tag may move. These digests do neither.
image_digest() {
  content=$(docker image inspect --format "{{json .RootFS.Layers}} {{json .Config.Env}}$2" "$1") || return 1
  printf %s "$content" | sha256sum | cut -d ' ' -f 1
}

# `image_content IMAGE` prints the digest of its files, and of the settings that decide what runs.
image_content() {
  image_digest "$1" '{{with .Config}} {{range .Entrypoint}}{{json .}}{{end}} {{range .Cmd}}{{json .}}{{end}} {{json .User}} {{json .WorkingDir}} {{with .Labels}}{{json .}}{{end}} {{with .Healthcheck}}{{json .Test}}{{end}}{{end}}'
}

# `has_content IMAGE DIGEST` takes the beginning of a digest too. Those of evha 0.6.0 and before cover no setting but the variables.
has_content() {
  case $(image_content "$1" 2> /dev/null) in "$2"*) return 0 ;; esac
  case $(image_digest "$1" '' 2> /dev/null) in "$2"*) return 0 ;; esac
  return 1
}

# `pin_image IMAGE NAME` gives the image a tag that names its content, and prints it. `docker save` drops a name with a digest.
pin_image() {
  name=${2%@*}
  case ${name##*/} in *:*) ;; *) name=$name:latest ;; esac
  digest=$(image_content "$1") || return 1
  name=${name%-evha-????????????}-evha-$(printf %s "$digest" | cut -c 1-12)
  docker tag "$1" "$name" && echo "$name"
}

is_pinned() { printf %s "$1" | grep -q ':[^/]*-evha-[0-9a-f]\{12\}$'; }

# `hold_image NAME` gives a pinned name back to its content, and fails when the host has lost that. Docker would pull a
# missing name, and anybody may own it in a registry.
hold_image() {
  if ! is_pinned "$1" || has_content "$1" "${1##*-}"; then return 0; fi
  for candidate in "$1-pulled" $(docker images --all --quiet --no-trunc); do
    if has_content "$candidate" "${1##*-}"; then
      docker tag "$candidate" "$1"
      return
    fi
  done
  echo "this host has lost the image $1; copy it from a member that has it: ssh MEMBER docker save $1 | docker load" >&2
  return 1
}
