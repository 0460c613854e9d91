# shellcheck shell=sh
# open_data PID FILE: sets $data to the data directory of a running client, in its container too, and $named to the client's own name for it.
# It is the directory below which the client has FILE open. The descriptor holds it, so no link can lead elsewhere afterwards.
open_data() {
  held=$(find "/proc/$1/fd" -lname "*/$2" -print -quit)
  [ -n "$held" ] || { echo "the process $1 has no $2 open" >&2; return 1; }
  named=$(readlink "$held")
  named=${named%"/$2"}
  exec 3< "/proc/$1/root$named/."
  data=/proc/self/fd/3
  if [ -L "$data/${2%/*}" ] || [ "$(stat -c %d:%i "$data/$2")" != "$(stat -L -c %d:%i "$held")" ]; then
    echo "$named is not the directory that the process $1 uses" >&2
    return 1
  fi
}

# read_data NAME: a small file in it, never through a link.
read_data() { dd if="$data/$1" iflag=nofollow,nonblock bs=256K count=1 status=none; }
