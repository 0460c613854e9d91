# shellcheck shell=sh
. node-facts.sh
. program-bytes.sh
# `about_binary FILE` prints `key value` lines.
about_binary() {
  if [ -f "$1" ]; then echo "binary $(program_digest "$1")"; fi
  [ -x "$1" ] || return 0
  # Root runs no file that its owner could have replaced.
  if [ ! -O "$1" ] && owner=$(stat -L -c %U -- "$1") && runuser -u "$owner" -- test -x "$1" 2>/dev/null; then
    about_program runuser -u "$owner" -- "$1"
  else
    about_program "$1"
  fi
}
# The same for the program that the arguments run.
about_program() {
  echo "version $(timeout 15 "$@" version 2>&1 | tr '\n' ' ')"
  help=$(timeout 15 "$@" start --help 2>&1 || :)
  case $help in *"$flags_begin"*) echo 'help there' ;; esac
  for flag in $needed_flags; do
    case $help in *"--$flag "*) echo "flag $flag" ;; esac
  done
}
