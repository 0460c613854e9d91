# shellcheck shell=bash
# Keeps the kernel's rules equal to those that the running guard wants. A firewall that is loaded again may take them away, or bring
# old ones back, and another program may put its own before them.

# In hundredths of a second. With the length of a round this stays below a second.
lookEvery=50 lookedAt=0 knownRules=unknown toldOfOwner=0

# Sets $listedRules to all rules of the host, without the lines that have dates or counters. It runs often, so it starts only iptables.
list_all_rules() {
  local family lines IFS=$'\n' -
  set -f
  listedRules=
  for family in ${usedFamilies/ /$IFS}; do
    # mapfile would read a pipe byte by byte.
    # shellcheck disable=SC2207
    lines=($(exec "$family$backend-save" 2>/dev/null))
    listedRules+=${lines[*]/#[#:]*/}
  done
}

# The kernel spells rules in its own way, so they are compared with what it listed after the last installation.
have_rules_changed() {
  local at
  read -r at _ < /proc/uptime
  at=$((10#${at/./}))
  ((at - lookedAt >= lookEvery)) || return 1
  lookedAt=$at
  list_all_rules
  [ "$listedRules" != "$knownRules" ]
}

keep_filter() {
  local wanted="$hold $abstains $isUnfit $fault $hasReadDa $hasReadAll $agreed $clockWindow $claimsLead $isCutOff $holdsUsers $admitted"
  # The next look then checks the jumps to the chains too.
  if [ "$wanted" != "$filter" ]; then set_rules && knownRules=unknown || exit 1
  elif ((now - filteredAt >= 10)) || have_rules_changed; then
    install_filter && filteredAt=$now || exit 1
    list_all_rules
    # A firewall makes its changes in a row, and one may lie between the installation and this listing. So the next look installs again.
    if [[ $knownRules == unknown || $knownRules == "$listedRules" ]]; then knownRules=$listedRules; else knownRules=unknown; fi
  fi
  filter=$wanted
  ((hasOwnerMatch || toldOfOwner++)) || echo "The kernel lacks the module xt_owner, so every user of this host reaches the cluster's Raft ports."
}
