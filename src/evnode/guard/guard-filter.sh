# shellcheck shell=bash disable=SC2154 # member-guard.sh sets the variables.
# The member's packet filter. Raft's requests are msgpack, and begin with the sender's address (node.md: Raft wire).

chain=evha-$(printf %s "$unit" | cksum | cut -d ' ' -f 1)
families=iptables
[ ! -e /proc/net/if_inet6 ] || families='iptables ip6tables'
sender=$raftHost:$raftPort
[[ $raftHost != *:* ]] || sender="[$raftHost]:$raftPort"

# has PATTERN [OPTION]
has() { printf -- '-m string --algo kmp %s --hex-string "%s" ' "${2:-}" "$1"; }
ownAppend=$(has "$sender|a7|Entries" '--to 200')
barrier=$(has '|a4|Type|04|')
ownVote=$(has "$sender" '--to 200')$(has LastLogTerm)

# set_rules TABLE HOOK [RULE...]: replaces the rules of the member's chain at once.
set_rules() {
  local table=$1 hook=$2 family rule
  shift 2
  for family in $families; do
    {
      printf '*%s\n:%s - [0:0]\n' "$table" "$chain"
      for rule in "$@"; do printf -- '-A %s -p tcp %s\n' "$chain" "$rule"; done
      echo COMMIT
    } | "$family-restore" -w 5 --noflush || return 1
    [ -n "$hook" ] || continue
    "$family" -w 5 -t "$table" -C "$hook" -j "$chain" 2>/dev/null || "$family" -w 5 -t "$table" -I "$hook" -j "$chain" || return 1
  done
}

# remove_rules TABLE HOOK
remove_rules() {
  local family
  for family in $families; do
    "$family" -w 5 -t "$1" -F "$chain" 2>/dev/null || continue
    [ -z "$2" ] || "$family" -w 5 -t "$1" -D "$2" -j "$chain" 2>/dev/null
    "$family" -w 5 -t "$1" -X "$chain"
  done
}

# In the table raw no rule of a firewall can accept a packet first.
forbid_signing() { set_rules raw OUTPUT "$ownAppend$barrier-j DROP"; }
forbid_signing_and_elections() { set_rules raw OUTPUT "$ownAppend$barrier-j DROP" "$ownVote-j DROP"; }
allow_signing() { set_rules raw ''; }

# Lets the barriers of earlier terms pass, which a follower with a shorter log needs. $1 is the present term in hex.
forbid_signing_in_term() { set_rules raw OUTPUT "$ownAppend$(has "|a4|Term|$1a4|Type|04|")-j DROP"; }

# No leader reaches the member's Raft port; the guard does.
cut_off() { set_rules filter INPUT "! -i lo --dport $raftPort -j REJECT --reject-with tcp-reset"; }
reconnect() { remove_rules filter INPUT; }

remove_filter() {
  reconnect
  remove_rules raw OUTPUT
}

try_filter() {
  local chain=$chain-try
  set_rules raw '' "$ownAppend$barrier-j DROP" && remove_rules raw '' && return 0
  echo "evha: iptables cannot match strings on this host, so $unit cannot be guarded. The kernel needs the module xt_string." >&2
  return 1
}
