# shellcheck shell=bash
# The guard runs as root. The node's user chooses the node's flags, variables, files and answers, and anybody can write to DA.

# curl_option NAME VALUE: prints one line of curl's configuration. It fails for a control character, which could begin another option.
curl_option() {
  local value=${2//\\/\\\\}
  [[ $2 != *[[:cntrl:]]* ]] && printf '%s = "%s"\n' "$1" "${value//\"/\\\"}"
}

# printable TEXT: prints it as one line. A line break would begin another field of a journal's entry.
printable() { printf '%s\n' "${1//[^[:print:]]/ }"; }

# as_user_of PID COMMAND...: runs it with the user and the groups of that process.
as_user_of() {
  # BusyBox's setpriv cannot change the user, and may come first in the PATH.
  local user group groups setpriv=/usr/bin/setpriv
  [ -x "$setpriv" ] || setpriv=setpriv
  read -r user group groups < <(awk '/^[UG]id:/ { printf "%s ", $3 } /^Groups:/ { for (k = 2; k <= NF; k++) printf "%s,", $k }' "/proc/$1/status")
  [ -n "$group" ] || return
  if [ "$user" = "$EUID" ]; then "${@:2}"; else "$setpriv" --reuid "$user" --regid "$group" --groups "$groups$group" -- "${@:2}"; fi
}
