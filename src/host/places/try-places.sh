#!/bin/sh
# Tries to write in each directory. Pairs of a writer and a directory follow the parameter; the writer `node` has the rights of $unit.
# Prints `place NUMBER RESULT DEVICE BLOCK_BYTES BLOCKS FREE AVAILABLE INODES FREE_INODES` for each directory that exists.
# RESULT is `ok`, the name of an error, or `untried`.
set -eu
unit=$1
shift
. no-links.sh

shown=$(systemctl show --property=User,Group,SupplementaryGroups "$unit" 2>/dev/null || :)
of_unit() { echo "$shown" | sed -n "s/^$1=//p"; }
user=$(of_unit User) ids=
if [ -n "$user" ] && ids=$(id -u "$user" 2>/dev/null); then
  ids="$ids $(id -G "$user" | cut -d ' ' -f 1) $(id -G "$user")"
  for group in $(of_unit Group) $(of_unit SupplementaryGroups); do ids="$ids $(getent group "$group" | cut -d : -f 3)"; done
fi

# `try_here [UID GID GROUP...]`. A file without a name (O_TMPFILE) leaves no trace, not even in the times of the directory,
# which copies compare. A start makes several files, so one free inode is not enough.
try_here() {
  # shellcheck disable=SC2016 # Perl expands these.
  perl -MErrno -MFcntl=:DEFAULT,O_DIRECTORY -e '
    if (@ARGV) { my $uid = shift; $) = "@ARGV"; $> = $uid }
    for my $k (1 .. 16) {
      next if sysopen($files[$k], ".", 020000000 | O_DIRECTORY | O_WRONLY, 0600) && ($k > 1 || syswrite($files[$k], "x" x 4096));
      print((grep { $!{$_} } qw(ENOSPC EDQUOT EROFS EACCES EPERM EIO))[0] || "untried");
      exit;
    }
    print "ok"' "$@" 2>/dev/null
}

number=0
while [ "$#" -gt 0 ]; do
  as=
  [ "$1" != node ] || as=$ids
  # `check` names a link that root must not follow by itself.
  [ ! -d "$2" ] || (
    pin "$2/"
    # shellcheck disable=SC2086 # $as is a list of numbers.
    result=$(try_here $as) || result=
    echo "place $number ${result:-untried} $(stat -c %d .) $(stat -f -c '%S %b %f %a %c %d' .)"
  ) 2>/dev/null || :
  number=$((number + 1))
  shift 2
done
