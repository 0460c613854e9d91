#!/bin/sh
# Prints the files of a former member that evha has written or set aside, and that may hold a token. The paths after the
# parameters are further files, of which only the versions that evha has set aside count. $which is `all` or `aside`.
set -eu
which=$1 evha=$2 unit=$3 config=$4 compose=$5 before=$6 restored=$7 launcher=$8
shift 8
. program-bytes.sh
# Beside a program of the host, a compose file is the operator's.
if [ ! -e "$compose" ] || [ ! -e "$launcher" ] || ! launches "$launcher"; then compose=/nonexistent; fi
for path in "$unit" "$config" "$compose" "$@"; do
  for file in "$path".evha-* "$path".damaged-* "$path".before-da-start "$path".before-fix; do
    if [ -f "$file" ] && [ ! -L "$file" ]; then printf '%s\n' "$file"; fi
  done
done
for file in "$unit".d/*.conf.evha-*; do if [ -f "$file" ]; then printf '%s\n' "$file"; fi; done
# A host on which evha has made no member has never had a permit.
if [ "$which" != all ] || [ ! -d "$evha/permits" ]; then exit 0; fi
for file in "$unit" "$config" "$compose"; do
  if [ ! -f "$file" ] || [ -L "$file" ]; then continue; fi
  # A rollback has brought the host's own file back, or the operator has written one since.
  if [ -e "$restored" ] && [ "$file" != "$compose" ]; then
    if [ -e "$before/${file##*/}" ] || [ -n "$(find "$file" -newercm "$restored")" ]; then continue; fi
  fi
  printf '%s\n' "$file"
done
for dir in "$evha/old" "$evha/staged"; do
  [ ! -d "$dir" ] || find "$dir" '(' -name 'store-*' -o -name 'raft*' -o -name 'runbook*' ')' -prune -o -type f \
    '(' -name '*.yaml' -o -name '*.service*' -o -name '*.conf' -o -name unit ')' -print
done
