# shellcheck shell=sh
# The sha256 and the bytes of a node's program. For a launcher they are those of the program in its image, so that a node
# in a container can be compared with one outside. The second line of launcher.sh distinguishes it from a node's own program.
. other-owner.sh
# A file that another user could replace is never run as a launcher.
launches() { head -c 200 "$1" | grep -a -q -F '# evha: a node in a container' && ! other_owner "$1" > /dev/null; }
program_digest() {
  if launches "$1"; then "$1" evha-digest; else sha256sum < "$1" | cut -d ' ' -f 1; fi
}
program_bytes() {
  if launches "$1"; then "$1" evha-program; else cat -- "$1"; fi
}
