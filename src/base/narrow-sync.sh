# shellcheck shell=sh
# The sync of uutils writes out every disk for one file, unless it gets -d or -f. Ubuntu installs it as a link.
if [ -L "$(command -v sync)" ]; then
  case $(sync --version 2>&1) in
    'sync (uutils'* | 'sync '[0-9]*) sync() { case $1 in -[df]) command sync "$@" ;; *) command sync -d "$@" ;; esac; } ;;
  esac
fi
