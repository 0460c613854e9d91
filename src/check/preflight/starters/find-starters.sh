#!/bin/sh
# Prints processes that may be the node, units that trigger its unit, and lines of cron or other units that name it.
set -eu
home=$1 binary=$2 unit=$3 file=$4 chain=$5
# replacedDropInName in permit.ts
replaced=80-evha-replaced.conf
. one-line.sh
# What is not there is nothing found.
set +e
tab=$(printf '\t')
real=$(readlink -f -- "$binary" || echo "$binary")
{
  grep -lzxF -e "$home" -e "--home=$home" /proc/[0-9]*/cmdline
  # shellcheck disable=SC2010 # One ls reads the links of all processes.
  ls -l /proc/[0-9]*/exe | grep -F -e "/exe -> $binary" -e "/exe -> $real" | sed 's|.* \(/proc/[0-9]*\)/exe -> .*|\1/cmdline|'
} 2>/dev/null | sort -u | while read -r cmdline; do
  dir=${cmdline%/cmdline}
  argv=$(tr '\n\t' '  ' < "$cmdline" | tr '\0' '\t') || continue
  parent=$(sed -n 's/^PPid:[^0-9]*//p' "$dir/status") || continue
  names=$(tr '\n' ' ' < "$dir/environ" | tr '\0' '\n' | sed 's/=.*//' | tr '\n' ' ') || names=
  printf 'process\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n' "${dir#/proc/}" "$parent" "$(stat -c %U "$dir")" \
    "$(tr '\n' ' ' < "$dir/cgroup")" "$(one_line "$(readlink "$dir/exe")")" "$(one_line "$(readlink "$dir/cwd")")" "$(one_line "$names")" "$argv"
done 2>/dev/null
# `of_other_chain` reads a command, and holds if its --home has the genesis of another chain.
of_other_chain() {
  theirs=$(tr -d '\\"'"'" | tr '\n' ' ' | sed -n 's/.*--home[= ] *\([^ ]*\).*/\1/p')
  id=$(sed -n 's/.*"chain_id": *"\([^"]*\)".*/\1/p' "$theirs/config/genesis.json" 2>/dev/null)
  [ -n "$chain" ] && [ -n "$id" ] && [ "$id" != "$chain" ]
}
for trigger in $(systemctl show "$unit" --property=TriggeredBy --value 2>/dev/null); do printf 'trigger\t%s\n' "$trigger"; done
{
  grep -sHF -e "${unit%.service}" -e "$binary" /etc/crontab /etc/anacrontab /etc/cron.d/* /etc/cron.hourly/* \
    /etc/cron.daily/* /etc/cron.weekly/* /etc/cron.monthly/* /var/spool/cron/* /var/spool/cron/crontabs/*
  for other in "${file%/*}"/*.service; do
    # The guard of a member ends its process, and starts none.
    case ${other##*/} in evha-guard-*) continue ;; esac
    if grep -q -s -F -e "$binary" "$other" && grep -v '^[[:space:]]*#' "$other" | of_other_chain; then continue; fi
    if [ "$other" != "$file" ] && [ ! -e "$other.d/$replaced" ]; then grep -sHE '^[[:space:]]*Exec[A-Za-z]*=' "$other" | grep -F -e "${unit%.service}" -e "$binary"; fi
  done
} | grep -v '^[^:]*:[[:space:]]*#' | head -n 20 | cut -c 1-300 | while IFS= read -r found; do
  if printf %s "$found" | of_other_chain; then continue; fi
  printf 'line\t%s\t%s\n' "${found%%:*}" "$(printf %s "${found#*:}" | tr "$tab" ' ')"
done
true
