# shellcheck shell=bash
# Keeps the kernel's rules equal to those that the running guard wants. A firewall that is loaded again may take them away, or bring
# old ones back, and another program may put its own before them.

# In hundredths of a second. With the length of a round this stays below a second.
lookEvery=50 lookedAt=0 knownRules='' toldOfOwner=0

list_all_rules() {
  local family
  for family in $families; do list_rules "$family"; done
}

# The kernel spells rules in its own way, so they are compared with what it listed after the last load.
have_rules_changed() {
  local at
  read -r at _ < /proc/uptime
  at=$((10#${at/./}))
  ((at - lookedAt >= lookEvery)) || return 1
  lookedAt=$at
  [[ $knownRules == *COMMIT* || $(list_all_rules) != "$knownRules" ]]
}

keep_filter() {
  local wanted="$hold $abstains $isUnfit $fault $hasReadDa $hasReadAll $agreed $clockWindow $claimsLead $isCutOff $holdsUsers $admitted"
  if [ "$wanted" != "$filter" ]; then set_rules || exit 1
  # A change between a load and its listing lasts until the next load.
  elif ((now - filteredAt >= 10)) || have_rules_changed; then install_filter && filteredAt=$now || exit 1
  else return 0; fi
  filter=$wanted knownRules=$(list_all_rules)
  ((hasOwnerMatch || toldOfOwner++)) || echo "The kernel lacks the module xt_owner, so every user of this host reaches the cluster's Raft ports."
}
