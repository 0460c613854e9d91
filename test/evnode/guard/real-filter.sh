# shellcheck shell=bash disable=SC2034,SC2154
# A member's host with the guard's rules, in a network of its own. A peer, a stranger and a container on a bridge have theirs.
# The test puts the guard's code, $backend and $net before this. $net is the beginning of all addresses, and $bits ends them.
unit=u.service dropIn=/nonexistent/u.service.d/guard.conf peers=("${net}2/5001") admitted="5001 ${net}2"
hold=none abstains=0 isUnfit=0 fault='' hasReadDa=1 hasReadAll=1 isCutOff=0 holdsUsers=0 rpcPort=7331 limitsSenders=1
systemctl() { echo User=990; }
tables=iptables$backend nodad=
[[ $net != *:* ]] || tables=ip6tables$backend nodad=nodad
trap 'kill $(jobs -p)' EXIT

inside() { nsenter --net --target "$1" "${@:2}"; }
# neighbour LINK OWN_ADDRESS ITS_ADDRESS: sets $made to the process that keeps its network.
neighbour() {
  unshare --net sleep 60 &
  made=$!
  while [ "/proc/$made/ns/net" -ef /proc/self/ns/net ]; do sleep 0.01; done
  ip link add "$1" type veth peer name eth0 netns "$made" && ip address add "$2/$bits" dev "$1" $nodad && ip link set "$1" up &&
    inside "$made" sh -c "ip address add $3/$bits dev eth0 $nodad && ip link set eth0 up && ip route add default via $2"
}
ip link set lo up
neighbour lan "${net}1" "${net}2" && peer=$made
neighbour docker0 "${bridge}1" "${bridge}2" && container=$made
echo 1 | tee /proc/sys/net/ipv4/ip_forward > /proc/sys/net/ipv6/conf/all/forwarding
"$tables" -t nat -A POSTROUTING -s "${bridge}2" -j MASQUERADE
nsenter --net --target "$peer" "$node" -e "$server" &
"$node" -e "$server" &

# try NAME ADDRESS COMMAND...: prints whether the port there has answered, or has only seemed open.
try() {
  local said
  # shellcheck disable=SC2016 # The inner shell expands it.
  said=$("${@:3}" timeout "$openWait" bash -c 'exec 3<> "/dev/tcp/$0/5001" && echo open && echo answers >&3 && timeout "$1" head -n 1 <&3' "$2" "$answerWait" 2>/dev/null | tail -n 1)
  echo "$1: ${said:-closed}"
}
as() { setpriv --reuid "$1" "${@:2}"; }
openWait=30 answerWait=30
for address in "${net}1" "${net}2"; do
  for _ in {1..300}; do [[ $(try '' "$address" inside "$container") != *answers ]] || break; sleep 0.1; done
done
try 'a container, without rules' "${net}2" inside "$container"

install_filter
"$tables" -I INPUT -j ACCEPT
try root "${net}2" as 0
try 'the node' "${net}2" as 990
try 'the peer' "${net}1" inside "$peer"
answerWait=2
{
  try 'a login' "${net}2" as 4242 &
  try 'a login, at the own port' "${net}1" as 4242 &
  openWait=2
  try nobody "${net}2" as 65534 &
  try 'a container' "${net}2" inside "$container" &
  try 'a stranger, behind an accept rule' "${net}1" inside "$container" &
} | sort

install_filter
echo "first rule: $("$tables" -S INPUT 1 | cut -d - -f 1-3)"
echo "to mend: $(print_missing_jumps "${tables%-*}" | wc -l)"
remove_filter
echo "left: $("$tables-save" | grep -c evha)"
