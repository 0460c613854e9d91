# shellcheck shell=bash
# The member's packet filter. Raft's requests are msgpack, and begin with the sender's address (node.md: Raft wire).
# These variables say what it does:
#   hold       all: no barrier and no block leaves. level: the same for the term $heldTerm from $heldIndex on. none
#   abstains   no request for a vote leaves; the member still votes
#   isUnfit    other guards learn that this member should not get the lead
#   fault      unless it is empty, other guards learn that this member ranks last
#   hasReadDa  other guards learn that its DA-included height rises
#   hasReadAll other guards learn that it has read all that is submitted
#   agreed     unless it is empty, other guards learn whether this member has their settings
#   clockWindow  unless it is empty, other guards learn whether this member has their time
#   claimsLead other guards learn that this member wants the lead back
#   holdsUsers the proxies' check of this member fails, so they hold requests
#   isCutOff   no other member's request arrives
#   admitted   lines of `PORT ADDRESS...`: nobody else connects to that port
. guard-iptables.sh
. guard-raft-port.sh

sender=$raftHost:$raftPort
[[ $raftHost != *:* ]] || sender="[$raftHost]:$raftPort"
has='-m string --algo kmp --hex-string'
begins='-m string --algo kmp --to 200 --hex-string'

rule() { printf -- '-A %s -p tcp %s\n' "$chain" "$1"; }

outgoing_rules() {
  local pattern peer patterns=()
  case $hold in
    all) patterns=('|a4|Type|04|' '|a4|Type|00|') ;;
    level) patterns=("|a5|Index|$(packed "$heldIndex")a4|Term|$heldTerm|" "|a4|Term|${heldTerm}a4|Type|00|") ;;
  esac
  for pattern in "${patterns[@]}"; do
    rule "$begins \"$sender|a7|Entries\" $has \"$pattern\" -j DROP"
    # Only the first packet of a long request names its sender. In a rehearsal another member may send from this host too.
    [[ " ${peers[*]}" != *" $raftHost/"* ]] || continue
    for peer in "${peers[@]}"; do
      if is_of "$1" "${peer%/*}"; then rule "! -o lo -d ${peer%/*} --dport ${peer#*/} $has \"$pattern\" -j DROP"; fi
    done
  done
  ((abstains)) || return 0
  rule "$begins \"$sender|a9|Candidate\" -j DROP"
  rule "$begins \"$sender|a2|ID\" $has LastLogTerm -j DROP"
}

incoming_rules() {
  local port addresses address others
  is_of "$1" "$raftHost" || return 0
  # The port still accepts a connection, so `check` does not take this for a firewall.
  ((!isCutOff)) || rule "! -i lo -d $raftHost --dport $raftPort --tcp-flags PSH PSH $reset"
  # The last packet of any request with a block is longer, so no transaction can set this off.
  ((!isUnfit)) || rule "-d $raftHost --dport $raftPort -m length --length 0:150 $has $fitQuestion $reset"
  [ -z "$fault" ] || rule "-d $raftHost --dport $raftPort -m length --length 0:150 $has $soundQuestion $reset"
  ((hasReadDa)) || rule "-d $raftHost --dport $raftPort -m length --length 0:150 $has $finalQuestion $reset"
  ((hasReadAll)) || rule "-d $raftHost --dport $raftPort -m length --length 0:150 $has $readQuestion $reset"
  [ -z "${agreed:-}" ] ||
    rule "-d $raftHost --dport $raftPort -m length --length 0:150 $has $agreedQuestion -m string --algo kmp ! --hex-string $agreedQuestion$agreed $reset"
  if [ -n "${clockWindow:-}" ]; then
    printf -v others " -m string --algo kmp ! --hex-string $clockQuestion%08x" $((clockWindow - 1)) "$clockWindow" $((clockWindow + 1))
    rule "-d $raftHost --dport $raftPort -m length --length 0:150 $has $clockQuestion$others $reset"
  fi
  ((!${claimsLead:-0})) || rule "-d $raftHost --dport $raftPort -m length --length 0:150 $has $queueQuestion $reset"
  # A proxy asks the node's RPC, or its forwarder (src/traffic/route-units.ts).
  for port in "$rpcPort" $((rpcPort <= 64535 ? rpcPort + 1000 : rpcPort - 1000)); do
    ((!holdsUsers)) || rule "-d $raftHost --dport $port $has \"/raft/node HTTP/1.1|0d0a|Host: node|0d0a|\" $reset"
  done
  while read -r port addresses; do
    [[ $port =~ ^[1-9][0-9]{0,4}$ ]] || continue
    for address in $addresses "${peers[@]%/*}"; do
      if is_of "$1" "$address"; then rule "-s $address --dport $port -j RETURN"; fi
    done
    rule "! -i lo -d $raftHost --dport $port $reset"
  done <<< "$admitted"
}

read_admitted() {
  admitted=
  { read -r -d '' admitted < "$kept/admitted"; } 2>/dev/null
}

# Replaces the rules of the member's chains at once. In the table raw no rule of a firewall can accept a packet first.
set_rules() {
  local family
  for family in $families; do
    {
      printf '*raw\n:%s - [0:0]\n' "$chain"
      outgoing_rules "$family"
      printf 'COMMIT\n*filter\n:%s - [0:0]\n' "$chain"
      incoming_rules "$family"
      echo COMMIT
    } | "$family$backend-restore" -w 5 --noflush || return 1
  done
}

# for_each_hook COMMAND: calls it with the program, the table and the built-in chain.
for_each_hook() {
  local family
  for family in $families; do "$1" "$family$backend" raw OUTPUT && "$1" "$family$backend" filter INPUT || return 1; done
}
hook() { "$1" -w 5 -t "$2" -C "$3" -j "$chain" 2>/dev/null || "$1" -w 5 -t "$2" -I "$3" -j "$chain"; }
unhook() {
  "$1" -w 5 -t "$2" -F "$chain" 2>/dev/null || return 0
  "$1" -w 5 -t "$2" -D "$3" -j "$chain" 2>/dev/null
  "$1" -w 5 -t "$2" -X "$chain"
}

install_filter() { set_rules && for_each_hook hook; }
remove_filter() { for_each_hook unhook; }

# The guard of evha 0.3.0 used the default tables.
remove_former_filter() {
  [ ! -e "$volatile/moved" ] || return 0
  if [ -n "$backend" ] && [[ $(iptables -V) == *nf_tables* ]]; then backend='' remove_filter; fi
  : > "$volatile/moved"
}

try_filter() {
  local chain=$chain-try
  set_rules && remove_filter && return 0
  echo "evha: iptables cannot match strings on this host, so $unit cannot be guarded. The kernel needs the modules xt_string and xt_length." >&2
  return 1
}
