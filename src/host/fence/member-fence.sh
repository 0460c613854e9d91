#!/bin/sh
# Runs before each start of a member, and fails unless the node would start with Raft. A flag overrides evnode.yaml.
set -eu
unit=$1 config=$2
. own-path.sh
. config-values.sh
command=$(systemctl show "$unit" --property=ExecStart)
[ -e "$config" ] || { echo "evha refuses to start $unit: $config is missing." >&2; exit 1; }
raft=$(config_values < "$config" | sed -n 's/^raft[.]enable //p')
raft=$(printf '%s\n' "$command" | RAFT_IN_FILE=$raft awk '
  {
    while (match($0, /[$][{]?[A-Za-z_][A-Za-z0-9_]*[}]?/)) {
      name = substr($0, RSTART, RLENGTH)
      gsub(/[${}]/, "", name)
      words = words substr($0, 1, RSTART - 1) ENVIRON[name]
      $0 = substr($0, RSTART + RLENGTH)
    }
    words = words $0 " "
  }
  END {
    value = ENVIRON["RAFT_IN_FILE"]
    gsub(/["\047]/, "", words)
    count = split(words, word, /[ \t]+/)
    for (i = 1; i <= count; i++)
      if (sub(/^--(evnode|rollkit)[.]raft[.]enable/, "", word[i])) value = word[i] == "" ? "true" : substr(word[i], 2)
    print value
  }')
if is_on "$raft"; then exit 0; fi
echo "evha refuses to start $unit: Raft is off in its flags or in $config, so it would sign blocks beside its cluster." >&2
echo "To restore the configuration of a member, type on the workstation: evha repair RUNBOOK NODE" >&2
exit 1
