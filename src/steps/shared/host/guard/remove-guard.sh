#!/bin/sh
# Removes the guard of a member. When its unit ends without the drop-in, it takes its rules away.
set -eu
guard=$1 program=$2 unitFile=$3 dropIn=$4 kept=$5 volatile=$6 values=$7
rm -f "$dropIn"
if [ -e "$unitFile" ]; then
  systemctl start "$guard" || :
  systemctl stop "$guard" || :
fi
rm -rf "$unitFile" "$program" "$values" "$kept" "$volatile"
