# shellcheck shell=sh
# Docker gives SIGTERM only to the first process of a container, and a shell passes it on to nobody. So an execution client
# that a shell has started without `exec` gets the signal from these functions. Docker would kill it after its time limit.

parent_of() { sed -n 's/^PPid:[^0-9]*//p' "/proc/$1/status" 2> /dev/null; }
is_shell() { case $(readlink "/proc/$1/exe") in */*sh | */busybox) ;; *) return 1 ;; esac; }
is_behind_shell() { grep -s -q -z -a -e '^--authrpc[.]' "/proc/$1/cmdline" && ! is_shell "$1" && is_shell "$(parent_of "$1")"; }

# `behind_shell_in CONTAINER` prints the process id of such a client, or nothing.
behind_shell_in() (
  first=$(docker inspect --format '{{.State.Pid}}' "$1" 2> /dev/null) || exit 0
  grep -s -l -z -a -e '^--authrpc[.]' /proc/[0-9]*/cmdline | cut -d / -f 3 | while read -r pid; do
    is_behind_shell "$pid" || continue
    above=$pid
    while above=$(parent_of "$above") && [ "${above:-0}" != 0 ]; do
      [ "$above" != "$first" ] || { echo "$pid"; exit 0; }
    done
  done
)

# `stop_behind_shell CONTAINER SECONDS` stops the container after its client has ended. It leaves any other container alone.
stop_behind_shell() (
  pid=$(behind_shell_in "$1")
  [ -n "$pid" ] || exit 0
  policy=$(docker inspect --format '{{with .HostConfig.RestartPolicy}}{{or .Name "no"}}{{if .MaximumRetryCount}}:{{.MaximumRetryCount}}{{end}}{{end}}' "$1")
  # Docker would take the client's end for a crash, and start it again.
  docker update --restart=no "$1" > /dev/null
  kill "$pid"
  ends=$(($(date +%s) + $2))
  while [ -e "/proc/$pid/exe" ] && [ "$(date +%s)" -lt "$ends" ]; do sleep 0.05; done
  docker stop -t 1 "$1" > /dev/null
  docker update --restart="$policy" "$1" > /dev/null
)

# `signal_if_slow PID COMMAND...` runs a command that stops a unit. If that takes long, such a client gets the signal.
signal_if_slow() (
  pid=$1
  shift
  if is_behind_shell "$pid"; then
    (sleep 2 && kill "$pid") > /dev/null 2>&1 &
    trap 'kill $! 2> /dev/null || :' EXIT
  fi
  "$@"
)
