# shellcheck shell=sh
# Beside a running chain: this script gives way to everything else on the host.
gently() { renice -n 19 -p $$ > /dev/null 2>&1 || :; ionice -c 3 -p $$ > /dev/null 2>&1 || :; }
