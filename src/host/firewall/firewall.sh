# shellcheck shell=sh
# The rules of firewalld, where that runs.

firewalld_rules() { LC_ALL=C firewall-cmd "$@" --list-all-zones | awk '
  /^[^ \t]/ { zone = $1 }
  $1 ~ /^(ports|services|sources):$/ { for (k = 2; k <= NF; k++) print zone ": " $k }
  $1 == "rule" { $1 = $1; print zone ": " $0 }'; }

# Prints on one line what firewalld allows now, and will not after a reload or a reboot. ufw saves every rule.
unsaved_rules() (
  firewall-cmd --state > /dev/null 2>&1 || exit 0
  saved=$(firewalld_rules --permanent)
  firewalld_rules | grep -v -x -F -e "${saved:-none}" | head -n 5 | paste -s -d ,
)
