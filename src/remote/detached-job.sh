# shellcheck shell=sh
# The run directory of a detached job has `job` (group number, start ticks, boot id), `argv` (digest of the command), `out`,
# `err`, and at the end `exit` (a number, or `killed`). A rename creates `job` and `exit`. `lock` separates a start from a kill.
set -u
umask 077
. process-group.sh
leads() {
  line=
  { read -r line <"/proc/$1/stat"; } 2>/dev/null || return 1
  want=$2
  # shellcheck disable=SC2086 # Splits the fields.
  set -- ${line##*) }
  case $1 in Z|X|x) return 1 ;; esac
  [ "${20}" = "$want" ]
}
# A living leader answers for its group, which saves a look at every process of the host.
alive() {
  group= start= booted=
  { read -r group start booted <"$1/job"; } 2>/dev/null || return 1
  read -r boot </proc/sys/kernel/random/boot_id
  [ "$booted" = "$boot" ] || return 1
  leads "$group" "$start" || { same "$group" "$start" && has_members "$group"; }
}
# tell DIR BYTES: prints the job's state on one line, then its output up to BYTES.
tell() {
  if [ -e "$1/exit" ]; then
    read -r code <"$1/exit"
    cut=whole
    for f in out err; do
      [ -e "$1/$f" ] || continue
      [ "$(wc -c <"$1/$f")" -le "$2" ] || cut='cut'
    done
    printf 'ended %s %s\n' "$code" "$cut"
    if [ -e "$1/out" ]; then head -c "$2" -- "$1/out"; fi
    if [ -e "$1/err" ]; then head -c "$2" -- "$1/err" >&2; fi
  elif [ ! -e "$1/job" ]; then
    echo none
  elif alive "$1"; then
    printf 'running %s\n' "$group"
  elif [ -e "$1/exit" ]; then
    tell "$1" "$2"
  else
    echo lost
  fi
}

