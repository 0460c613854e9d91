#!/bin/sh
# Runs before each start of a member, and fails unless the node would start with Raft. A flag overrides evnode.yaml.
set -eu
unit=$1 config=$2
. own-path.sh
command=$(systemctl show "$unit" --property=ExecStart)
raft=$(printf '%s\n' "$command" | awk '
  FILENAME != config {
    while (match($0, /[$][{]?[A-Za-z_][A-Za-z0-9_]*[}]?/)) {
      name = substr($0, RSTART, RLENGTH)
      gsub(/[${}]/, "", name)
      words = words substr($0, 1, RSTART - 1) ENVIRON[name]
      $0 = substr($0, RSTART + RLENGTH)
    }
    words = words $0 " "
    next
  }
  { sub(/(^|[ \t])#.*/, ""); gsub(/["\047\r]/, ""); $0 = tolower($0) }
  !match($0, /[^ \t]/) { next }
  { depth = RSTART; if (depth <= within) within = 0 }
  /(^|[ {,])raft *:/ { within = depth; sub(/.*raft *:/, "") }
  value == "" && (within ? match($0, /(^|[ {,])enable *: *[a-z0-9]+/) : match($0, /(^|[ {,])raft[.]enable *: *[a-z0-9]+/)) {
    value = substr($0, RSTART, RLENGTH)
    sub(/.*: */, "", value)
  }
  END {
    gsub(/["\047]/, "", words)
    count = split(words, word, /[ \t]+/)
    for (i = 1; i <= count; i++)
      if (sub(/^--(evnode|rollkit)[.]raft[.]enable/, "", word[i])) value = word[i] == "" ? "true" : tolower(substr(word[i], 2))
    print value
  }' config="$config" - "$config")
case $raft in true | t | 1) exit 0 ;; esac
echo "evha refuses to start $unit: Raft is off in its flags or in $config, so it would sign blocks beside its cluster." >&2
echo "To restore the configuration of a member, type on the workstation: evha repair RUNBOOK NODE" >&2
exit 1
