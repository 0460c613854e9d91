#!/bin/sh
# Prints everything that evha keeps of a run on a host until the run ends there.
set -eu
evha=$1 run=$2
first= second= third=
if [ -e "$evha/claim" ]; then read -r first _ < "$evha/claim" || :; fi
if [ "$first" = "$run" ]; then echo 'its claim'; fi
if [ -e "$evha/lease/holder" ]; then read -r first second third _ < "$evha/lease/holder" || :; fi
if [ "$third" = "$run" ]; then echo 'its lease'; fi
# Where another run came after it, what it left is that one's to clear.
if [ -d "$evha/runs/$run" ] && { [ -z "$third" ] || [ "$third" = "$run" ]; }; then echo 'its journal'; fi
first= second=
if [ -e "$evha/decision" ]; then read -r first second _ < "$evha/decision" || :; fi
if [ "$second" = "$run" ]; then echo "its decision: $first"; fi
