#!/bin/sh
# Prints the processes above $pid, the nearest first, and then the main process of $unit, if that is not ''. Command lines
# may hold secrets, so a line says only whether the process has an operand.
set -eu
pid=$1 unit=$2
describe() {
  operands=$(tr '\0' '\n' < "/proc/$2/cmdline" | sed 1d | grep -c -v '^-' || :)
  printf '%s\t%s\t%s\t%s\t%s\n' "$1" "$2" "$operands" "$(readlink "/proc/$2/exe" || :)" "$(cat "/proc/$2/comm")"
}
while :; do
  pid=$(sed -n 's/^PPid:[^0-9]*//p' "/proc/$pid/status")
  [ "$pid" -gt 1 ] || break
  describe parent "$pid"
done
if [ -n "$unit" ]; then
  main=$(systemctl show "$unit" --property=MainPID)
  [ "${main#MainPID=}" = 0 ] || describe main "${main#MainPID=}"
fi
