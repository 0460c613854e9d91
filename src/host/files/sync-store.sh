# shellcheck shell=sh
# `sync_store DIR` syncs each file system on which a part of DIR lies, once.
sync_store() {
  [ ! -d "$1" ] || find -L "$1" -type d -printf '%D %p\n' | sort -u -k 1,1 | cut -d ' ' -f 2- | xargs -d '\n' sync -f --
}
