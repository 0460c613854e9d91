#!/bin/sh
# Prints `UNIT DIRECTORY` for each directory of evha in which a node of this host looks for its permit.
set -eu
units=$1
cd "$units" 2> /dev/null || exit 0
grep -s -H -E '^AssertPathExists=\|?/.*/permits/(raft|single)$' -- *.service *.service.d/*.conf |
  sed -E '/^evha-(smoke|frame|warm-up)-/d; s#^([^:/]*\.service)[^:]*:[^/]*(.*)/permits/[a-z]*$#\1 \2#'
# An attached container has its directories before its unit names them.
grep -s -H ' evha-end$' -- *.service | while IFS= read -r line; do
  launcher=${line#*=}
  sed -n "s#^ *EVHA_PERMIT[A-Z_]*: \"\(.*\)/permits/raft\"\$#${line%%:*} \1#p" "${launcher%/*}/docker-compose.yml" 2> /dev/null || :
done
