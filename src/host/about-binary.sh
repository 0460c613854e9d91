# shellcheck shell=sh
. node-facts.sh
. other-owner.sh
. program-bytes.sh
# `about_binary FILE` prints `key value` lines; with $prints_defaults also the help of `start`, a line `--`, and a new evnode.yaml.
about_binary() {
  if [ -f "$1" ]; then echo "binary $(program_digest "$1")"; fi
  [ -x "$1" ] || return 0
  # Root runs no file that another user could have replaced.
  if ! owner=$(other_owner "$1") || runs_launcher "$1"; then about_program "$1"; return; fi
  # A file out of an archive may have a uid that no user has.
  owner=$(getent passwd "$owner" | cut -d : -f 1)
  owner=${owner:-nobody}
  if refusal=$(runuser -u "$owner" -- test -x "$1" 2>&1); then
    about_program runuser -u "$owner" -- "$1"
  else
    echo "version evha could not run it as $owner: ${refusal:-that user may not execute it}" | head -n 1
  fi
}
# The same for the program that the arguments run.
about_program() {
  echo "version $(timeout 15 "$@" version 2>&1 | tr '\n' ' ')"
  help=$(timeout 15 "$@" start --help 2>&1 || :)
  case $help in *"$flags_begin"*) echo 'help there' ;; esac
  for flag in $asked_flags; do
    case $help in *"--$flag "*) echo "flag $flag" ;; esac
  done
  [ -z "${prints_defaults:-}" ] || print_defaults "$@"
}
# Some settings have no flag, so only the file that `init` writes has their defaults.
print_defaults() {
  printf '%s\n--\n' "$help"
  fresh=$(mktemp -d)
  [ "$1" != runuser ] || chown "$3" "$fresh"
  if timeout 30 "$@" init --home "$fresh" > /dev/null 2>&1; then find "$fresh" -name evnode.yaml -type f -exec head -c 1000000 {} + || :; fi
  rm -rf -- "$fresh"
}
