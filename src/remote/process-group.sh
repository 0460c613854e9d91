# shellcheck shell=sh
# True while group $1 has a live process, and also when grep is missing or killed. Its exit 2 counts as no match, because
# processes end during every search.
has_members() {
  LC_ALL=C grep -qszE -e "\) [^ZXx] [0-9]+ $1 [^)]*$" -e "^$1 .*\) [^ZXx] [^)]*$" /proc/[0-9]*/stat && return
  [ $? -gt 2 ]
}
# Sets $now in milliseconds since boot.
clock() {
  IFS='. ' read -r now hundredths _ </proc/uptime
  now=$((now * 1000 + (1$hundredths - 100) * 10))
}
# True while group $1 is still the one that evha started at the ticks $2.
same() {
  line=
  { read -r line <"/proc/$1/stat"; } 2>/dev/null || return 0
  want=$2
  # shellcheck disable=SC2086 # Splits the fields.
  set -- ${line##*) }
  [ "${20}" = "$want" ]
}
# Waits $3 ms after TERM and $4 ms after KILL. It goes by the clock, because a search takes longer on a busy host.
stop_group() {
  same "$1" "$2" || return 0
  for sig in TERM KILL; do
    grace=$3
    [ $sig = TERM ] || grace=$4
    clock
    ends=$((now + grace))
    while has_members "$1"; do
      [ "$now" -le "$ends" ] || continue 2
      kill -s $sig -- "-$1" 2>/dev/null || kill -s $sig "$1" 2>/dev/null || :
      sleep 0.1
      clock
    done
    return 0
  done
  return 1
}
