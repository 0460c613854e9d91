# shellcheck shell=sh
. node-facts.sh
. program-bytes.sh
# `about_binary FILE` prints `key value` lines.
about_binary() {
  if [ -f "$1" ]; then echo "binary $(program_digest "$1")"; fi
  if [ -x "$1" ]; then about_program "$1"; fi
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
