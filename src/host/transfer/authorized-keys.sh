# shellcheck shell=sh
export LC_ALL=C
# Sets `file` to the login's own authorized_keys and `user` to the login.
find_file() {
  user=$(id -un) home=$HOME
  if [ -n "${SUDO_USER:-}" ] && [ "$(id -u)" = 0 ]; then
    user=$SUDO_USER
    home=$(getent passwd "$user" | cut -d : -f 6)
  fi
  file=$(readlink -f -- "$home/.ssh/authorized_keys" || :)
  [ -n "$file" ] && [ -f "$file" ]
}
state() { stat -c '%d %i %s %y %z' -- "$file"; }
# Waits for other evha runs at this file, as where nodes share a host, and removes what a killed one left.
alone() {
  exec 9< "${file%/*}"
  flock -w 10 9
  new=${file%/*}/.authorized_keys.evha-new
  rm -f -- "$new"
}
# `edit PATTERN LINE` removes the lines that end in PATTERN and appends LINE, if any. It works on a copy with the same
# owner, mode and labels, which replaces the file in one rename. A file without a newline at its end gets one and loses
# it again with the line. When somebody else writes the file meanwhile, it starts again from their version.
edit() {
  trap 'rm -f -- "$new"' EXIT
  trap 'exit 143' HUP INT TERM
  tries=0
  while :; do
    was=$(state)
    cp -a -- "$file" "$new"
    sed "/ $1\( nl\)\{0,1\}\$/d" "$file" > "$new"
    if [ -s "$new" ] && tail -n 1 "$file" | grep -aq " $1 nl\$"; then truncate -s -1 "$new"; fi
    if [ -n "$2" ]; then
      if [ -s "$new" ] && [ "$(tail -c 1 "$new" | wc -l)" = 0 ]; then printf '\n%s nl\n' "$2" >> "$new"
      else printf '%s\n' "$2" >> "$new"; fi
    fi
    sync "$new"
    if [ "$(state)" = "$was" ]; then break; fi
    tries=$((tries + 1))
    if [ "$tries" -ge 5 ]; then echo "$file is written by somebody else all the time" >&2; exit 75; fi
  done
  mv -fT -- "$new" "$file"
  sync "${file%/*}"
}
