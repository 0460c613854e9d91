# shellcheck shell=sh disable=SC2034,SC2154 # The including script sets $nonce; the letters skip fields.
# Prints the group's number and start on stderr, after the nonce. If that fails, the command must not run. $g is this process's group.
set -e
read -r a b c d g e f h i j k l m n o p q r s t u start rest </proc/$$/stat
printf 'evha-group %s %s %s\n' "$nonce" "$$" "$start" >&2
set +e
