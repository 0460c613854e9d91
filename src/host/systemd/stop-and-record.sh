#!/bin/sh
# Stops a single sequencer, and records in $file when. The command that follows the parameters opens and closes its store.
# It runs if the node has not closed the store, or if $always is set; the record then has its output.
set -eu
file=$1 unit=$2 asks=$3 marks=$4 store=$5 always=$6
shift 6
. end-sequencer.sh
[ -d "${file%/*}" ] || mkdir -p "${file%/*}"
[ -s "$file.asked" ] || now_ns > "$file.asked"
invocation=$(invocation_of "$unit")
# Once the stop has begun, whoever ends the node relies on the marks: evha, its abort, or the dead-man switch.
trap '' HUP PIPE TERM
sh -c "$asks"
[ ! -s "$file" ] && place_marks "$marks" "$store" || invocation=
trap - HUP PIPE TERM
end_when_idle "$unit" "$invocation"
systemctl stop "$unit"
[ ! -s "$file" ] || exit 0
gone=$(now_ns) said=
rm -f -- "$marks"
# A database leaves its pid file unless it is closed. A node that has closed it has saved its own marks.
if [ -e "$store/LOCK" ] || [ "$(systemctl show "$unit" --property=Result)" != Result=success ]; then : > "$file.unclean"; fi
[ -e "$file.unclean" ] || rm -f -- "$store/$marks_log"
# An empty log would fail the next opening (node.md: Database files).
drop_empty_logs() { for log in "${store%/*}"/*/*.mem; do [ -s "$log" ] || rm -f -- "$log"; done; }
if [ -n "$always" ] || [ -e "$file.unclean" ]; then
  drop_empty_logs
  # An answer is a refusal, with an exit code of its own.
  said=$("$@" 2>&1) || :
  drop_empty_logs
  systemctl reset-failed "$unit" 2>/dev/null || :
fi
read -r asked < "$file.asked"
printf '%s %s\n%s\n' "$asked" "$gone" "$said" > "$file.new"
mv -f "$file.new" "$file"
