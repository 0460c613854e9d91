#!/bin/sh
# Replaces the lines of the released evha in a member's compose file. The next start of the unit makes a new container.
set -eu
compose=$1 dropped=$2 volumes=$3 entrypoint=$4 waits=$5 logging=$6
. atomic-write.sh
[ -e "$compose.before-fix" ] || cp -p -- "$compose" "$compose.before-fix"
if grep -q '^    logging:' "$compose"; then logging=; fi
cp -p -- "$compose" "$compose.new"
DROPPED=$dropped VOLUMES=$volumes ENTRYPOINT=$entrypoint WAITS=$waits LOGGING=$logging awk '
  BEGIN { split(ENVIRON["DROPPED"], lines, "\n"); for (at in lines) dropped[lines[at]] }
  $0 in dropped { next }
  /^ *- "trap / { print ENVIRON["ENTRYPOINT"]; next }
  /^ *EVHA_WAITS: / { print ENVIRON["WAITS"]; next }
  $0 == "    volumes:" { if (ENVIRON["LOGGING"] != "") print ENVIRON["LOGGING"]; print; print ENVIRON["VOLUMES"]; next }
  { print }' "$compose" > "$compose.new"
rename_synced "$compose.new" "$compose"
