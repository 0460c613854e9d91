# shellcheck shell=sh
# shellcheck disable=SC2016,SC2034 # awk expands these texts, in the scripts that include this file.
# `MARKS.told` is the list that a host keeps to tell later what has changed. It has the line `# ID`, each directory with a `/`
# at its end, a line of $file_format for each file that may change, and the path of each table.
. file-format.sh

# `names LIST` prints the names in the directories of a kept list, and `/` at the end. `ls -U` needs less than half the time
# of `find`. The file among its arguments makes it print a heading for a single directory too.
names() (
  { read -r id
    set --
    while IFS= read -r one && [ -z "${one##*/}" ]; do [ ! -d "$one" ] || set -- "$@" "$one"; done
  } < "$1"
  ls -aUN -- /dev/null "$@" && echo /
)

# Sets `path` for a name that `names` printed; its other lines set `walked` and `isHealthy`.
path_awk='
  index($0, "/") { dir = substr($0, 1, length($0) - 1); walked[dir]; isWhole = $0 == "/"; next }
  { path = dir $0 }'
