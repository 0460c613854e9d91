#!/bin/sh
# Prints what a member lacks. Pairs of a file's name and its path follow the parameters.
set -eu
lock=$1 raft=$2 half=$3 led=$4
shift 4
while [ "$#" -gt 0 ]; do
  [ -s "$2" ] || echo "file $1"
  shift 2
done
held=
for file in "$lock"/*; do
  case $file in */LOCK) ;; *) if [ -e "$file" ]; then held=yes; fi ;; esac
done
[ -n "$held" ] || echo store
if [ -e "$half" ]; then echo half; fi
if [ -e "$led" ]; then echo client; fi
[ -s "$raft" ] || echo raft
