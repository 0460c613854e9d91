#!/bin/sh
# Prints each mount point of $table that is not in $mounted and holds one of the directories that follow the parameters.
set -eu
table=$1 mounted=$2
shift 2
if [ ! -e "$table" ]; then exit 0; fi
awk -v mounted="$mounted" '
  BEGIN {
    for (i = 2; i < ARGC; i++) { dir[i] = ARGV[i] "/"; ARGV[i] = "" }
    while ((getline < mounted) > 0) there[$2] = 1
  }
  $1 ~ /^#/ || $2 !~ /^\/./ { next }
  { at = $2; sub(/\/+$/, "", at) }
  at in there { next }
  { gsub(/\\040/, " ", at); for (i in dir) if (index(dir[i], at "/") == 1) { print at; next } }' "$table" "$@"
