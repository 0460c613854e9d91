#!/bin/bash
# The firewall rule of one forwarder: only its own host and the admitted addresses reach $address:$port.
#   load    runs before the socket listens, which fails without the rule
#   keep    runs beside the socket, because a firewall may flush the rule or put its own first
#   unload  runs when the socket has closed
#   show    prints `loaded` or `missing`, by the kernel's tables
# Each admitted address follows the parameters; that of a proxy as NAME=ADDRESS.
verb=$1 unit=$2 address=$3 port=$4
shift 4
set -u
export LC_ALL=C PATH=$PATH:/usr/sbin:/sbin
. guard-iptables.sh
if is_of iptables "$address"; then families=iptables bits=32; else families=ip6tables bits=128; fi
choose_backend
iptables=$families$backend
own=$address/$bits

# All rules are written as `iptables -S` prints them. The table raw comes before any accept rule of a firewall.
hooks="-A PREROUTING -d $own -p tcp -m tcp --dport $port -j $chain
-A OUTPUT -s $own -p tcp -m tcp --sport $port -j $chain"
rules="-A $chain -i lo -j RETURN
-A $chain -o lo -j RETURN"
for one in "${@#*=}"; do
  if is_of "$families" "$one"; then rules+=$'\n'"-A $chain -s $one/$bits -d $own -j RETURN"$'\n'"-A $chain -s $own -d $one/$bits -j RETURN"; fi
done
# A stranger's first packet arrives, and its answer is dropped. So `ss` shows the address of a proxy behind NAT.
rules+="
-A $chain -p tcp -m tcp --dport $port --tcp-flags FIN,SYN,RST,ACK SYN -j RETURN
-A $chain -j DROP"

list() { listed=$("$iptables" -w 5 -t raw -S); }

# Only evha's other chains may come first: they accept nothing, and each wants that place too.
is_loaded() {
  local line found='' overtaken=' '
  while read -r line; do
    case $line in
      "-A $chain "*) found+=$'\n'$line ;;
      *" -j $chain") [[ $overtaken == *" ${line:3:6} "* ]] || found+=$'\n'$line ;;
      *' -j evha-'*) ;;
      -A*) overtaken+="${line:3:6} " ;;
    esac
  done <<< "$listed"
  [ "$found" = $'\n'"$hooks"$'\n'"$rules" ]
}

# replace LINE...: empties the chain, unhooks it, and applies the lines, all at once.
replace() {
  printf '%s\n' '*raw' ":$chain - [0:0]" "$(sed -n "/ -j $chain\$/s/^-A/-D/p" <<< "$listed")" "$@" COMMIT |
    "$iptables-restore" -w 5 --noflush
}
load() { is_loaded || replace "$rules" "${hooks//-A /-I }"; }

case $verb in
  load) list && load ;;
  show) if list && is_loaded; then echo loaded; else echo missing; fi ;;
  # A forwarder's process has the socket too.
  unload) systemctl --quiet is-active "${unit%.socket}.service" || { list && replace "-X $chain"; } ;;
  keep)
    # This runs for years, so a round starts one process only, and judges only tables that have changed.
    good=''
    exec 4<> <(:)
    while ! read -r -t 0.7 _ <&4; do
      if ! list || [ "$listed" = "$good" ] || { is_loaded && good=$listed; }; then continue; fi
      echo "the rule of $unit was changed or overtaken; loading it again"
      load || { list && load; } || exec systemctl --no-block stop "$unit"
    done ;;
esac
