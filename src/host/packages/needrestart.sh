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

# `helper_units UNIT_FILE` prints the units that pass connections for a node from Compose: to its old names, and to other containers.
helper_units() {
  for helper in "${1%.service}-reach-"[0-9]*.service; do [ ! -e "$helper" ] || echo "${helper##*/}"; done
  [ -e "$1" ] || return 0
  while IFS= read -r setting; do
    case $setting in *[!A-Za-z0-9_./=\ -]*) continue ;; ExecStopPost=/*' evha-end') project=${setting#*=} ;; *) continue ;; esac
    project=${project%/*}
    [ ! -e "$project/names" ] || echo "${project##*/}-names.service"
  done < "$1"
}
