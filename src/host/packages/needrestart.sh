# shellcheck shell=sh
. atomic-write.sh
# With this line needrestart still lists the unit, and does not restart it unasked.
exemption() { echo "\$nrconf{override_rc}{'^' . quotemeta('$1') . '\$'} = 0;"; }

# `is_exempt FILE UNIT` is also true on a host without needrestart.
is_exempt() { [ ! -d "${1%/*}" ] || grep -q -s -x -F "$(exemption "$2")" "$1"; }

# `exempt FILE UNIT` only adds to the file, because a client that is stopped now is not found again.
exempt() {
  if is_exempt "$1" "$2"; then return 0; fi
  write_atomic "$1" "$(
    cat "$1" 2> /dev/null || echo '# Written by evha. evha check says when these units need a restart.'
    exemption "$2"
  )"
  chmod 644 "$1"
}

# The system's units that run an execution client. Root runs the file as Perl, so only plain names pass.
client_units() {
  grep -lsza -e '^--authrpc[.]' /proc/[0-9]*/cmdline | while read -r cmdline; do
    sed -n 's|^[^:]*:[^:]*:/system[.]slice/\([^/]*[.]slice/\)*\([A-Za-z0-9_.@:-]*[.]service\)$|\2|p' "${cmdline%/*}/cgroup" 2> /dev/null || :
  done | sort -u
}
