# shellcheck shell=bash
# Raft has no authentication, and the members admit this host by its address. So of all that sends from that address, only root and
# the node's user may speak to a Raft port of the cluster. A member's container runs as root, on the host's network.

has_local_peer() {
  local peer own
  own=$(ip -o address)
  for peer in "${peers[@]%/*}"; do [[ $peer != 127.* && $own != *" $peer/"* ]] || return 0; done
  return 1
}

# Sets $nodeUsers to the ids of root and the node's user. It stays empty while they are unknown, because a guess could cut the node off.
# Another member on this host, as in a rehearsal, may have another user.
read_node_users() {
  local key value ids=0 isKnown=0 units=("${dropIn%/*/*}"/evha-guard-*.service)
  if ((${#units[@]} > 1)) && has_local_peer; then units=("${units[@]##*/evha-guard-}"); else units=("$unit"); fi
  while IFS='=' read -r key value; do
    case $key=$value in
      User=) isKnown=1 ;;
      User=*) [[ $value =~ ^[0-9]+$ ]] || value=$(id -u -- "$value") || return; ids+=" $value" isKnown=1 ;;
      # That of the running process: the unit may have been edited since.
      UID=[1-9]*) [[ "$ids " == *" $value "* ]] || ids+=" $value" ;;
    esac
  done < <(systemctl show --property=User,UID -- "${units[@]}")
  ((!isKnown)) || nodeUsers=$ids
}

# evha tries these ports through sshd, as whichever user it logs in, and must learn whether they are open. So an account with a shell
# may send the first packet of a connection, and sees the answer. The port never accepts that connection, and gets no byte.
own_sender_rules() {
  local id shell headers=52
  [ "$1" = iptables ] || headers=72
  for id in $nodeUsers; do chain=$chain-own rule "-m owner --uid-owner $id -j RETURN"; done
  # The kernel ends a closed connection without its owner. It would also send what a stranger has left in one.
  chain=$chain-own rule "--tcp-flags PSH NONE -m owner ! --socket-exists -m length --length 0:$headers -j RETURN"
  chain=$chain-own rule '! --syn -j DROP'
  while IFS=: read -r _ _ id _ _ _ shell; do
    [[ $shell != */@(nologin|false) || ! $id =~ ^[0-9]+$ ]] || chain=$chain-own rule "-m owner --uid-owner $id -j DROP"
  done < /etc/passwd
}

# sender_rules FAMILY: for the table raw. The chain `own` judges this host's processes. The chain `via` judges what the host passes on, as
# from a container on a bridge, and would give its own address. It may also be the router between two members.
sender_rules() {
  local address port addresses
  printf ':%s - [0:0]\n' "$chain"-{own,via}
  if ((hasOwnerMatch)) && [ -n "$nodeUsers" ]; then own_sender_rules "$1"; fi
  while read -r port addresses; do
    [ "$port" = "$raftPort" ] || continue
    for address in $addresses; do ! is_of "$1" "$address" || chain=$chain-via rule "-s $address -j RETURN"; done
  done <<< "$admitted"$'\n'"$raftPort ${peers[*]%/*}"
  for address in "$raftHost/$raftPort" "${peers[@]}"; do
    port=${address#*/} address=${address%/*}
    is_of "$1" "$address" || continue
    rule "-d $address --dport $port -j $chain-own"
    [ "$address" = "$raftHost" ] || chain=$chain-via rule "! -i lo -d $address --dport $port -j DROP"
  done
}
