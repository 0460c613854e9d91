# shellcheck shell=sh
# put FROM TO: moves FROM if it exists, even between two file systems; only the last rename puts it in place.
put() {
  [ -e "$1" ] || return 0
  rm -rf -- "$2.evha-new"
  mv -T "$1" "$2.evha-new"
  mv -T "$2.evha-new" "$2"
  sync "${2%/*}"
}
