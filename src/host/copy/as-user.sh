# shellcheck shell=sh
# The user of a node or a client may swap any of its files for a link at any moment. So a copy reads and writes with the rights
# of that user, and such a link leads to nothing that the user could not reach anyway.
. no-links.sh
. store-links.sh

# `enter_for USER DIR` enters DIR, and lets `as_user` work as USER. Root enters, because the user may have no way there, as to a
# volume of Docker. Nothing is dropped for root, for '', and for a name that this host does not know, as in a container.
enter_for() {
  as_uid= as_groups=--init-groups
  if [ -n "$1" ] && [ -O / ]; then
    account=$(getent passwd "$1" || :)
    # A container's user is a number that the host need not know.
    case $account$1 in *[!0-9]*) ;; *) account=::$1:$1: as_groups=--clear-groups ;; esac
    account=${account#*:*:}
    as_uid=${account%%:*} account=${account#*:}
    as_gid=${account%%:*}
  fi
  if [ "$as_uid" = 0 ]; then as_uid=; fi
  if [ -z "$as_uid" ]; then cd "$2" || exit; else pin "$2/"; fi
}

# `as_user COMMAND...` is the one place where a copy drops root's rights.
as_user() {
  if [ -z "$as_uid" ]; then "$@"; return; fi
  # BusyBox's setpriv cannot change the user, and may come first in the PATH.
  setpriv=/usr/bin/setpriv
  [ -x "$setpriv" ] || setpriv=setpriv
  # Root has opened the lock, perhaps through a link.
  "$setpriv" --reuid "$as_uid" --regid "$as_gid" "$as_groups" -- "$@" 9<&-
}

# `give_dir NAME` makes that directory if it is missing, and gives the user what others own in it, so that the user can write
# a copy there. A file with a second name may be one of root's from elsewhere.
give_dir() {
  [ -n "$as_uid" ] || return 0
  [ -d "$1" ] || mkdir -- "$1"
  linked=$(linked_dirs "$1") || exit
  printf '%s\n' "$1/" "$linked" | while IFS= read -r one; do
    [ -z "$one" ] || (
      pin "$one"
      # -execdir does not follow a link that has replaced a directory meanwhile.
      PATH=/usr/bin:/bin find . '(' -name evha-old -o -name lost+found ')' -prune -o \
        ! -uid "$as_uid" '(' -type d -o -type f -links 1 ')' -execdir chown -h -- "$as_uid:$as_gid" {} +
    ) || exit
  done
}

# `lock_tree DIR` takes the lock of a tree as descriptor 9.
lock_tree() {
  [ -d "$1" ] || as_user mkdir -p "$1"
  exec 9< "$1"
  # storeIsLocked in store.ts
  flock -n -E 75 9
}
