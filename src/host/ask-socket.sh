# shellcheck shell=sh
# ask_socket PATH: sends stdin to a unix socket and prints the answer, up to its end or, with a second argument, its first line.
ask_socket() {
  if command -v perl > /dev/null 2>&1; then
    # shellcheck disable=SC2016 # Perl expands these.
    perl -MIO::Socket::UNIX -e 'alarm 5; my $s = IO::Socket::UNIX->new(Peer => $ARGV[0]) or die "$ARGV[0]: $!\n";
      print $s <STDIN>; while (<$s>) { print; last if $ARGV[1] }' "$@"
  else
    socat -t 5 - "UNIX-CONNECT:$1" | if [ $# -gt 1 ]; then head -n 1; else cat; fi
  fi
}
