# shellcheck shell=bash
# shellcheck disable=SC2154 # The guard has $jobPid.
# What the test adds to the guard, right after the guard has chosen its PATH.

# As root the guard drops directories of other users from the PATH. It would then change this machine's own firewall.
for program in "$HOST"/bin/*; do
  hash "${program##*/}" && [ "${BASH_CMDS[${program##*/}]}" = "$program" ] && continue
  echo "test: the guard would not run $program" >&2
  exit 1
done

# No real time passes for the guard, so a busy machine changes no result.
timeout() { "${@:2}"; }
sleep() { :; }

# await_test SECONDS: in place of the guard's sleep. Its jobs end first. The test then moves the clock, and lets it go on.
await_test() {
  local job
  for job in "${!jobPid[@]}"; do
    while is_running "$job"; do read -r -t 0.003 <&4; done
  done
  echo "$1" >&5
  read -r _ <&5 || exit 1
}
