# shellcheck shell=sh
# shellcheck disable=SC2034 # The including script reads $pinned and $opened.
# The node's user owns directories in which root works, and may put a link there at any moment. So root reaches a
# directory or a file once, checks what it has reached, and then uses only the working directory or a descriptor.
. container-homes.sh
refuse_link() { echo "the link $1 $2" >&2; exit 1; }

# `resolve PATH` sets $real to PATH without links. $maker is the user who owns a link on the way, unless root owns all.
resolve() {
  real= maker= hops=0
  case $1 in /*) ahead=$1 ;; *) ahead=$(pwd -P)/$1 ;; esac
  while [ -n "$ahead" ]; do
    step=${ahead%%/*}
    ahead=${ahead#"$step"} ahead=${ahead#/}
    case $step in '' | .) continue ;; ..) real=${real%/*}; continue ;; esac
    if [ ! -L "$real/$step" ]; then real=$real/$step; continue; fi
    through=$real/$step hops=$((hops + 1))
    [ "$hops" -le 40 ] || refuse_link "$through" 'leads in a circle'
    # In a container the node's user is root.
    container_homes | while read -r mounted; do
      case $through in "$(readlink -f "$mounted")"/*) refuse_link "$through" 'may have been made in a container' ;; esac
    done || exit
    step=$(find "$through" -maxdepth 0 -printf '%U %l')
    case ${step%% *} in 0) ;; "${maker:-${step%% *}}") maker=${step%% *} made=$through ;; *) refuse_link "$made" 'leads to a link of another user' ;; esac
    ahead=${step#* }/$ahead
    case $ahead in /*) real= ;; esac
  done
  real=${real:-/}
  [ ! -e "$real" ] || of_maker "$real"
}

# A user's link may lead only to what that user owns.
of_maker() { [ -z "$maker" ] || [ "$(stat -L -c %u -- "$1")" = "$maker" ] || refuse_link "$made" 'leads to a file of another user'; }

# `pin PATH` enters the directory of PATH, and sets $pinned to the name of the file there.
pin() {
  resolve "${1%/*}/"
  cd -P -- "$real" || exit
  [ "$PWD" = "$real" ] || refuse_link "on the way to $1" 'is new'
  of_maker .
  pinned=./${1##*/}
}

# `open_file PATH` opens a file for reading, and sets $opened to a name that stays with that file.
open_file() {
  resolve "$1"
  exec 7< "$real"
  opened=/dev/fd/7
  [ "$(readlink "$opened")" = "$real" ] || refuse_link "on the way to $1" 'is new'
  of_maker "$opened"
}

# `create_file NAME` makes a new empty file, in place of whatever has that name, and sets $opened in the same way.
create_file() {
  rm -f -- "$1"
  set -C
  exec 7> "$1"
  set +C
  opened=/dev/fd/7
  [ -f "$opened" ] || refuse_link "$1" 'is new'
}
