# shellcheck shell=sh
# The sha256 and the bytes of a node's program. For a launcher they are those of the program in its image, so that a node
# in a container can be compared with one outside. The second line of launcher.sh distinguishes it from a node's own program.
. other-owner.sh
# A file of another user is no launcher.
launches() { head -c 200 "$1" | grep -a -q -F '# evha: a node in a container' && [ -O "$1" ]; }
# Root runs a launcher in a directory of another user only if a unit has root run it anyway.
runs_launcher() {
  launches "$1" || return 1
  grep -s -q -x -F "ExecStopPost=$1 evha-end" /etc/systemd/system/*.service || ! other_owner "$1" > /dev/null
}
program_digest() {
  if runs_launcher "$1"; then "$1" evha-digest; else sha256sum < "$1" | cut -d ' ' -f 1; fi
}
program_bytes() {
  if runs_launcher "$1"; then "$1" evha-program; else cat -- "$1"; fi
}
