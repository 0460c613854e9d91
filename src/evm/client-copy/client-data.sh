# shellcheck shell=sh
# `open_in DIR` prints one process that has a file below DIR open, as `PID NAME`. It compares device and inode, so it also
# finds a process in a container, which has other paths. A process that maps a database has it open too.
open_in() (
  inodes=$(mktemp /tmp/evha-open.XXXXXX)
  trap 'rm -f -- "$inodes"' EXIT
  find "$1" -type f -printf '%D:%i\n' > "$inodes"
  pid=$(find -L /proc/[0-9]*/fd -maxdepth 1 -type f -printf '%D:%i %p\n' 2>/dev/null | awk '
    FILENAME == ARGV[1] { inodes[$1]; next }
    $1 in inodes { split($2, part, "/"); print part[3]; exit }
  ' "$inodes" -)
  if [ -n "$pid" ]; then echo "$pid $(cat "/proc/$pid/comm" 2>/dev/null || :)"; fi
)

# `hold_client MARK DROPIN`: systemd refuses to start the client while the file MARK exists, after a reboot too.
hold_client() {
  printf '[Unit]\nAssertPathExists=!%s\n' "$1" > "$2"
  sync "$1" "$2"
  systemctl daemon-reload
}
release_client() {
  rm -f -- "$1" "$2"
  rmdir -- "${2%/*}" 2>/dev/null || :
  systemctl daemon-reload
}
