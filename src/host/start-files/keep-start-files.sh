#!/bin/sh
# Makes the copies whose FILE STAMP COPY follow the parameters, and writes the list from the standard input.
# $works names the versions that have passed their trial.
set -eu
dir=$1 secrets=$2 works=$3
shift 3
. start-files.sh
mkdir -p "${dir%/*}" "${secrets%/*}"
umask 077
mkdir -p "$dir" "$secrets"
cat > "$dir/list.new"
rm -f "$dir/works"
while [ "$#" -gt 0 ]; do
  mkdir -p "${3%/*}"
  open_file "$1"
  cat "$opened" > "$3.new" || { rm -f "$3.new"; exit 1; }
  [ "$(stamp_of "$1")" = "$2" ] || { echo "$1 has changed during its trial" >&2; exit 1; }
  rename_synced "$3.new" "$3"
  shift 3
done
rename_synced "$dir/list.new" "$dir/list"
write_atomic "$dir/works" "$works"
sync "$dir"
