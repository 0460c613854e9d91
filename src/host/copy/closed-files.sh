# shellcheck shell=sh
# A store may have a file that its user cannot read, such as one that an operator made as root. Root opens such a file for the
# copy, and checks what it has opened. The including script has called `enter_for`.
. as-user.sh

# `open_for_user PATH` sets $opened, as `open_file` does.
open_for_user() {
  if [ -z "$as_uid" ]; then exec 7< "$1"; opened=/dev/fd/7; return; fi
  open_file "$1"
  [ "$(stat -L -c %h "$opened")" -le 1 ] || as_user test -r "$opened" || refuse_link "$1" 'is a second name of a file of another user'
}

# `closed_to_user -r|-w` prints those files of stdin, one a line, that the user cannot read or write.
closed_to_user() {
  # shellcheck disable=SC2016 # The inner shell expands the text.
  as_user sh -c 'while IFS= read -r path; do test "$0" "$path" || printf "%s\n" "$path"; done' "$1" |
    while IFS= read -r path; do [ ! -f "$path" ] || printf '%s\n' "$path"; done
}

# `copy_closed FROM TO` completes a copy that the user has made. stdin has the paths of the files below the directory FROM.
copy_closed() {
  [ -n "$as_uid" ] || { cat > /dev/null; return 0; }
  closed_to_user -w | while IFS= read -r path; do
    [ -e "$2/${path#"$1"/}" ] || (
      open_for_user "$path"
      # shellcheck disable=SC2016 # The inner shell expands the text.
      as_user sh -euc 'umask 077; mkdir -p "${0%/*}"; cat > "$0"' "$2/${path#"$1"/}" < "$opened"
    ) || exit
  done
}
