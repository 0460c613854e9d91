# shellcheck shell=sh
# Each function prints a number, or else the last line of the error.
free_bytes() { df -P -B 1 -- "$1" 2>&1 | awk '{ said = $4 ~ /^[0-9]+$/ ? $4 : $0 } END { print said }'; }
# A file that vanishes meanwhile is an error of du, but the total follows it.
used() { du -s -L --exclude=evha-old "$1" -- "$2" 2>&1 | tail -n 1 | cut -f 1; }
