#!/bin/sh
# Prints the files whose paths come on stdin as a tar stream. Each file that only root can read follows in an archive of its own.
set -eu
root=$1 user=$2 pace=$3
. closed-files.sh
. gently.sh
enter_for "$user" "$root"
if [ "$pace" = hot ]; then gently; fi
# The user on the peer must be able to write each file again.
set -- tar --format=gnu --dereference --hard-dereference --sparse --mode=u+rw --warning=no-file-changed --ignore-failed-read -cf -
if [ -z "$as_uid" ]; then
  "$@" --null --verbatim-files-from -T - || [ "$? $pace" = '1 hot' ]
  exit
fi
paths=$(tr '\0' '\n')
code=0
exec 3>&1
said=$(printf '%s\n' "$paths" | as_user "$@" --no-unquote --verbatim-files-from -T - 2>&1 >&3) || code=$?
[ -z "$said" ] || printf '%s\n' "$said" >&2
[ "$code" = 0 ] || [ "$code $pace" = '1 hot' ] || exit "$code"
# tar names each file that it has skipped, so most passes end here.
[ -n "$said" ] || exit 0
printf '%s\n' "$paths" | closed_to_user -r | while IFS= read -r path; do
  (
    open_for_user "$path"
    "$@" --absolute-names --transform "s|.*|$(printf %s "$path" | sed 's/[\\|&]/\\&/g')|" "$opened" || [ "$? $pace" = '1 hot' ]
  ) || exit
done
