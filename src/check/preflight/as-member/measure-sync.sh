#!/bin/sh
# Prints the microseconds that a sync takes on the disk of $dir, for each of three rounds; nothing without perl.
set -eu
dir=$1
while [ ! -d "$dir/" ]; do dir=${dir%/*}; done
# The file has no name (O_TMPFILE), so the host keeps no trace of it.
# shellcheck disable=SC2016 # Perl expands these.
perl -MFcntl=:DEFAULT,O_DIRECTORY -MIO::Handle -e '
  sysopen(my $file, $ARGV[0], 020000000 | O_DIRECTORY | O_WRONLY, 0600) or exit;
  sub once { sysseek($file, 0, 0); syswrite($file, "x" x 4096) && $file->sync or exit }
  once;
  for (1 .. 3) { my $began = `date +%s%N`; once for 1 .. 20; printf "%d\n", (`date +%s%N` - $began) / 20000 }
' "$dir/" 2> /dev/null || :
