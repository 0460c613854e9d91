# shellcheck shell=bash
# Keeps the kernel's rules equal to those that the running guard wants.

# A reload of firewalld empties the default tables. It leaves the legacy ones alone.
has_lost_filter() { [ -z "$backend" ] && ((${isNewSecond:-0})) && ! iptables -w 5 -t raw -C OUTPUT -j "$chain" 2>/dev/null; }

# A firewall that is loaded again may have taken the rules away, or brought old ones back.
keep_filter() {
  local wanted="$hold $abstains $isUnfit $fault $hasReadDa $hasReadAll $agreed $clockWindow $claimsLead $isCutOff $holdsUsers $admitted"
  if ((now - filteredAt >= 10)) || has_lost_filter; then install_filter && filteredAt=$now || exit 1
  elif [ "$wanted" != "$filter" ]; then set_rules || exit 1; fi
  filter=$wanted
}
