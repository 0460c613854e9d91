# shellcheck shell=bash
# What the member's filter and a pause of DA both need of iptables.

chain=evha-$(printf %s "$unit" | cksum | cut -d ' ' -f 1)
families=iptables
[ ! -e /proc/net/if_inet6 ] || families='iptables ip6tables'
reset='-j REJECT --reject-with tcp-reset'

# nft neither lists nor flushes the legacy tables. It would list a string match in a form that it cannot load.
choose_backend() {
  local family
  backend=-legacy
  for family in $families; do "$family-legacy" -w 5 -t raw -S OUTPUT > /dev/null 2>&1 || backend=''; done
}

# is_of FAMILY ADDRESS
is_of() { if [ "$1" = iptables ]; then [[ $2 =~ ^([0-9]{1,3}\.){3}[0-9]{1,3}$ ]]; else [[ $2 =~ ^[0-9a-fA-F]*:[0-9a-fA-F:]+$ ]]; fi; }
