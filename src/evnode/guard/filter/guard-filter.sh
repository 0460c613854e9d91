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
#   limitsSenders  of this host, only root and the node speak to the cluster's Raft ports
. guard-iptables.sh
. guard-raft-port.sh
. guard-senders.sh

sender=$raftHost:$raftPort
[[ $raftHost != *:* ]] || sender="[$raftHost]:$raftPort"
has='-m string --algo kmp --hex-string'
begins='-m string --algo kmp --to 200 --hex-string'
usedFamilies=$families limitsSenders=0 nodeUsers='' hasOwnerMatch=1 hasSecurityTable=1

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

# A firewall may accept a packet in the table filter before the member's chain sees it, and only that table can refuse one.
# So the table security, which comes next, has the same rules, and drops what they would have refused.
print_rules() {
  printf '*raw\n:%s - [0:0]\n' "$chain"
  ((!limitsSenders)) || sender_rules "$1"
  outgoing_rules "$1"
  printf 'COMMIT\n*filter\n:%s - [0:0]\n' "$chain"
  incoming_rules "$1"
  echo COMMIT
  ((hasSecurityTable)) || return 0
  printf '*security\n:%s - [0:0]\n' "$chain"
  reset='-j DROP' incoming_rules "$1"
  echo COMMIT
}

# Sets $usedFamilies. The guard looks at its rules twice a second, so a cluster on IPv4 gets none for IPv6.
choose_families() {
  local address
  usedFamilies=iptables
  for address in "$raftHost" "${peers[@]%/*}"; do is_of iptables "$address" || usedFamilies=$families; done
}

load_rules() {
  local family
  choose_families
  for family in $usedFamilies; do print_rules "$family" | "$family$backend-restore" -w 5 --noflush || return 1; done
}

# Replaces the rules of the member's chains at once. A kernel that lacks one of two modules must not cost the cluster a member.
set_rules() {
  local family
  ((!limitsSenders)) || [ -n "$nodeUsers" ] || read_node_users
  load_rules 2>/dev/null && return
  for family in $families; do "$family$backend" -w 5 -t security -S INPUT > /dev/null 2>&1 || hasSecurityTable=0; done
  load_rules 2>/dev/null && return
  hasOwnerMatch=0
  load_rules
}

# print_missing_jumps FAMILY: prints the input for iptables-restore that makes the jump to each of the member's chains precede the rules
# of other programs. It prints nothing where that is so.
print_missing_jumps() {
  "$1$backend-save" 2>/dev/null | awk -v chain="$chain" '
    /^[*]/ { table = $0; split("", hook); split("", jumps); split("", isLate); split("", hasOther) }
    $1 == ":" chain { hook[table == "*raw" ? "OUTPUT" : "INPUT"] = chain }
    $1 == ":" chain "-via" { hook["PREROUTING"] = chain "-via" }
    $1 == "-A" && $2 in hook {
      if ($0 == "-A " $2 " -j " hook[$2]) { jumps[$2]++; isLate[$2] = hasOther[$2] }
      else if (!/ -j evha-/) hasOther[$2] = 1
    }
    /^COMMIT/ {
      for (from in hook) {
        if (jumps[from] == 1 && !isLate[from]) continue
        print table
        while (jumps[from]-- > 0) print "-D", from, "-j", hook[from]
        print "-I", from, "-j", hook[from]
        print "COMMIT"
      }
    }'
}

install_filter() {
  local family jumps
  hasOwnerMatch=1 hasSecurityTable=1
  set_rules || return 1
  for family in $usedFamilies; do
    jumps=$(print_missing_jumps "$family")
    [ -z "$jumps" ] || "$family$backend-restore" -w 5 --noflush <<< "$jumps" || return 1
  done
}

# unhook PROGRAM TABLE BUILT-IN CHAIN
unhook() {
  "$1" -w 5 -t "$2" -F "$4" 2>/dev/null || return 0
  while "$1" -w 5 -t "$2" -D "$3" -j "$4" 2>/dev/null; do :; done
  "$1" -w 5 -t "$2" -X "$4"
}

remove_filter() {
  local family program
  for family in $families; do
    program=$family$backend
    unhook "$program" raw OUTPUT "$chain" && unhook "$program" filter INPUT "$chain" && unhook "$program" security INPUT "$chain" &&
      unhook "$program" raw OUTPUT "$chain-own" && unhook "$program" raw PREROUTING "$chain-via" || return 1
  done
}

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
