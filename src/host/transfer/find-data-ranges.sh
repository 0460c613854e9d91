#!/bin/sh
# Prints the mode of a file and where it has data, from the head of its sparse form in GNU tar.
set -eu
root=$1 path=$2
cd "$root"
stat -L -c %a -- "$path"
head=$(mktemp /tmp/evha-head.XXXXXX)
trap 'rm -f -- "$head"' EXIT
trap 'exit 143' HUP INT TERM
tar --format=posix --dereference --sparse --sparse-version=1.0 -cf - -- "$path" 2> /dev/null | head -c 1048576 > "$head"
field() { dd if="$head" bs=1 skip="$1" count="$2" status=none | tr -d '\0 '; }
[ "$(field 156 1)" = x ] || exit 0
more=$((0$(field 124 11)))
dd if="$head" bs=512 skip=1 count=$(((more + 511) / 512)) status=none | grep -aq 'GNU.sparse.major=1' || exit 0
dd if="$head" bs=512 skip=$(((more + 511) / 512 + 2)) status=none |
  LC_ALL=C awk 'NR == 1 { left = $0 * 2; next } left-- <= 0 { exit } NR % 2 == 0 { from = $0; next } { print from, $0 }'
