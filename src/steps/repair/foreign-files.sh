#!/bin/sh
# Prints the directories with files that the user cannot write; with `give` the user gets those files.
# Directories follow the parameters, and with `give` also single files.
set -eu
does=$1 user=$2
shift 2
. no-links.sh
. store-links.sh
# A new machine has no such user yet.
groups=$(id -G "$user" 2>/dev/null) || exit 0
shared='-perm -002'
for group in $groups; do shared="$shared -o -gid $group -perm -020"; done
foreign() {
  # shellcheck disable=SC2086 # $shared is a list of words.
  find . '(' -name evha-old -o -name lost+found ')' -prune -o ! -type l ! -user "$user" ! '(' $shared ')' "$@"
}
for top in "$@"; do
  if [ -f "$top" ] && [ "$does" = give ]; then
    (open_file "$top"; chown -- "$user" "$opened"; chmod u+r "$opened")
  fi
  [ -d "$top" ] || continue
  { printf '%s/\n' "$top"; linked_dirs "$top"; } | while IFS= read -r dir; do
    pin "$dir"
    # The user may replace a directory with a link meanwhile; -execdir does not follow it.
    if [ "$does" = give ]; then
      PATH=/usr/bin:/bin foreign -execdir chown -h -- "$user:${groups%% *}" {} +
      # A change of mode follows links, so the user makes it. Files of others that the user may write refuse it.
      chmod u+rwx .
      runuser -u "$user" -- chmod -R u+rwX . 2>/dev/null || :
    elif [ -n "$(foreign -print -quit)" ]; then printf '%s\n' "${dir%/}"; fi
  done
done
