# shellcheck shell=sh
# shellcheck disable=SC2016,SC2034 # Shells that the including script starts expand this text.
# partBytes in read-parts.ts
export part_bytes=67108864
# openssl is several times as fast as sha256sum, but not on every host.
fastest() { if openssl dgst -sha256 -r /dev/null > /dev/null 2>&1; then echo openssl; fi; }
# Text, because shells cannot inherit functions. $with is the output of `fastest`. `sum_part FILE N` counts from 0.
sum_functions='
sum() { if [ "$with" = openssl ]; then openssl dgst -sha256 -r "$@"; else sha256sum "$@"; fi; }
sum_part() { dd "if=$1" bs=1M "skip=$(($2 * part_bytes / 1048576))" "count=$((part_bytes / 1048576))" status=none | sum; }'
