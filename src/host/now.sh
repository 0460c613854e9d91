# shellcheck shell=sh
# `now_ns` and `now_ms` print the time since the epoch. The date of uutils ignores a width such as %3N, and busybox's has no %N.
now_ns() {
  ns=$(date +%s%N)
  # shellcheck disable=SC2016 # Bash expands it.
  case $ns in *[!0-9]* | ??????????) bash -c 't=${EPOCHREALTIME:-$(date +%s)000000}; echo "${t/[.,]/}000"' ;; *) echo "$ns" ;; esac
}
now_ms() {
  ms=$(now_ns)
  echo "${ms%??????}"
}
