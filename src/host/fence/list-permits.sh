# shellcheck shell=sh
# `list_permits DURABLE_DIR VOLATILE_DIR` prints one line `MODE LASTING` for each permit.
list_permits() {
  for mode in single raft; do
    if [ -e "$1/$mode" ]; then echo "$mode durable"; fi
    if [ -e "$2/$mode" ]; then echo "$mode volatile"; fi
  done
}
