# shellcheck shell=sh
# A store, or anything in it, may be a link or a mount.
. node-facts.sh

# `links_in PATH` prints `UID LINK` for each link at or below PATH, also behind other links. For a name with a line break it
# prints `- PATH`: lists of files would take the rest of that name for another path, anywhere on the host.
links_in() {
  find "$1" -name evha-old -prune -o -name '*[[:cntrl:]]*' -prune -printf '- .\n' -o -type l -printf '%U %p\n' | while read -r uid link; do
    if [ "$uid" = - ]; then printf '%s %s\n' - "$1"; continue; fi
    printf '%s %s\n' "$uid" "$link"
    if [ -d "$link" ] && [ "${2:-0}" -lt 8 ]; then links_in "$link/" "$((${2:-0} + 1))"; fi
  done
}

# `linked_dirs PATH` prints the directories to which those links lead. It fails for a link that root must not follow:
# the node's user could point one at anything, and in a container that user is root.
linked_dirs() {
  links_in "$1" | while read -r uid link; do
    if [ "$uid" = - ]; then echo "a name below $link has a line break or another control character; remove that file" >&2; exit 1; fi
    : "${contained=$(grep -s -l ' evha-end$' /etc/systemd/system/*.service || :)}"
    why=
    if [ -n "$contained" ]; then why='may have been made in a container'
    # A snapshot's link to a table that the database has removed since is no fault; `emptiedIn` finds it.
    elif [ ! -e "$link" ]; then case $link in *."$table_suffix" | *."$log_suffix") ;; *) why='leads nowhere' ;; esac
    elif [ "$uid" != 0 ] && [ "$(stat -L -c %u "$link")" != "$uid" ]; then why='leads to a file of another user'; fi
    if [ -n "$why" ]; then echo "the link $link $why" >&2; exit 1; fi
    [ ! -d "$link" ] || printf '%s/\n' "$link"
  done
}
