#!/bin/sh
# Prints `client`, `pid=`, `program=`, `started=SECONDS`, then `FLAG=VALUE` and `SWITCH`, for each process with an Engine API.
# Prints only the named flags, because a command line may hold a key. The names come without dashes, because the search
# would otherwise find this shell. For a client in Docker it adds `container=NAME`, and `leads=HOSTPORT:PORT` for each
# port of the host that leads into it.
set -eu
flags=$1 switches=$2
# shellcheck disable=SC2013 # The paths have no spaces.
for cmdline in $(grep -lza -e '^--authrpc[.]' /proc/[0-9]*/cmdline 2>/dev/null); do
  process=${cmdline%/*}
  printf 'client\npid=%s\nprogram=%s\n' "${process##*/}" "$(tr -cd 'a-z-' 2>/dev/null < "$process/comm")"
  awk '$1 == "btime" { boot = $2 } sub(/.*[)] /, "") { printf "started=%.2f\n", boot + $20 / 100 }' /proc/stat "$process/stat" 2>/dev/null || true
  tr '\0' '\n' 2>/dev/null < "$cmdline" | awk -v valued=" $flags " -v plain=" $switches " '
    { at = index($0, "="); name = at ? substr($0, 1, at - 1) : $0; word = " " substr(name, 3) " " }
    name !~ /^--/ { next }
    index(plain, word) { print name }
    index(valued, word) { if (!at) { getline; $0 = name "=" $0 }; print }'
  id=$(grep -s -o '[0-9a-f]\{64\}' "$process/cgroup" | head -n 1)
  [ -n "$id" ] || continue
  # shellcheck disable=SC2016 # Docker's own variables.
  about=$(timeout 30 docker inspect --format '{{.Name}}{{range $port, $all := .NetworkSettings.Ports}}{{range $all}} {{.HostPort}}:{{$port}}{{end}}{{end}}' "$id" 2>/dev/null) || case $? in
    # Silence does not mean that the client has no container. BusyBox's timeout ends with the signal.
    124 | 143) echo "Docker gave no answer within 30 s, so it is unknown how an execution client runs; try: docker ps" >&2; exit 1 ;;
    *) continue ;;
  esac
  name=${about%% *}
  echo "container=${name#/}"
  for one in ${about#"$name"}; do echo "leads=${one%/*}"; done
  grep -s -H -F " evha-reach ${name#/} " /etc/systemd/system/*-reach-*.service | sed 's/^[^:]*-\([0-9]*\)[.]service:.* /leads=\1:/'
done
true
