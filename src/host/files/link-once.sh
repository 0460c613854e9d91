# shellcheck shell=sh
# `link_once NEW FILE` gives the finished file NEW the name FILE, unless FILE has content. `ln` never replaces a file, so
# when a command of a killed evha still runs, the first file stays.
link_once() {
  sync "$1"
  if [ ! -s "$2" ]; then rm -f "$2"; fi
  ln "$1" "$2" 2>/dev/null || [ -s "$2" ]
  rm -f "$1"
  sync "${2%/*}"
}
