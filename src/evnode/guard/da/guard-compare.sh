# shellcheck shell=bash
# After a restore of whole machines, or a recovery without this host, only DA knows that the chain is further. So the guard compares
# its member with DA after each boot, and while it hears no leader.
# "DA has nothing higher" lets a member sign, so the guard believes it only on evidence.
. guard-da.sh

# DA's clock may be this many seconds behind the chain's. A head of DA is fresh for so many seconds.
daSkew=60 daFreshMax=20

# is_made_before EPOCH_SECONDS: of the DA block in $daAnswer.
is_made_before() {
  local seconds
  [[ $daAnswer =~ \"time\":\"([1-9][-0-9T:.Z+]+)\" ]] && seconds=$(date -d "${BASH_REMATCH[1]}" +%s) && ((seconds < $1))
}

is_fresh_head() {
  printf -v number '%(%s)T' -1
  is_made_before $((number + daSkew)) && ! is_made_before $((number - daFreshMax))
}

# An early local DA has no network.
ask_network_head() { ask_da_head header.NetworkHead || { [[ $daAnswer == *"'header.NetworkHead' not found"* ]] && ask_da_head; }; }

# Sets $daHead to a height that DA's network had reached a moment ago, and that the DA node has too. A DA node that was restored
# with the machines names old heads until it has found its peers. So the head must be fresh, or rise.
ask_synced_head() {
  local first networkHead until=$((SECONDS + 3 * daBlock + 2))
  lack=no-answer
  ask_network_head || return
  first=$daHead lack=not-synced
  # A local DA may make blocks only for submissions. Celestia refuses this one before it costs anything.
  is_fresh_head || { daWait=10 ask_da blob.Submit '[],{}' > /dev/null; }
  until ((daHead > first)) || is_fresh_head; do
    ((SECONDS < until)) && sleep 1 && ask_network_head || return
  done
  networkHead=$daHead
  until ask_da_head && ((daHead >= networkHead)); do ((SECONDS < until)) && sleep 1 || return; done
  daHead=$networkHead
}

# read_around DA_HEIGHT: sets $blobs to the headers of the DA heights before and after it.
read_around() {
  begin_rounds
  ask_da_head && read_round $(($1 > 64 ? $1 - 63 : 1)) $(($1 + 64 < daHead ? $1 + 64 : daHead)) 0 "$headerSpace"
}

# finds_header BLOCK DA_HEIGHT: the member has seen that header there. A reader that misses it would miss a higher one too.
finds_header() {
  lack=no-answer
  daAnswer=$(ask_da blob.GetAll "$2,[$headerSpace]")
  [[ ! $daAnswer =~ $pruned ]] || return 0
  [[ $daAnswer != *'from the future'* ]] || { lack='header-not-found' && return 1; }
  blobs=$(list_blobs "$2" 1 $(($1 - 1)) <<< "$daAnswer") || return
  lack='header-not-found'
  grep -qxE "$2 (other-)?(header|empty) $1" <<< "$blobs" || return
  # The node may have noted another chain's header of that height. Then one of its own chain must lie nearby.
  grep -qxE "$2 (header|empty) $1" <<< "$blobs" || read_around "$2" || return
  # A guard that takes the chain's own header for a forged one would overlook a higher one too.
  if can_verify; then [[ $(highest_among 0) == [1-9]* ]]; else grep -qE '^[0-9]+ (header|empty) ' <<< "$blobs"; fi
}

# Sets $daHead, and $lack to the evidence that is missing. A member that has included no block knows of no header.
has_da_evidence() {
  local block
  lack=node-silent
  ask_chain && ask_counter d && block=$number && ask_counter last-submitted-header-height || return
  # Above the submitted height the node may have counted only another chain's blobs.
  ((number == 0 || number >= block)) || block=$number
  ask_counter "rhb/$block/h" || return
  { ((block == 0 || number == 0)) || finds_header "$block" "$number"; } && ask_synced_head
}

# highest_among ABOVE: prints the highest of the headers in $blobs that the chain's key has signed, or 0.
# It fails when DA does, and for a header that it cannot verify.
highest_among() {
  local places at headers block json
  places=$(sort -k 3 -rn <<< "$blobs" | awk 'NF == 3 && ($2 == "header" || $2 == "empty") && !seen[$1]++ { print $1 }')
  for at in $places; do
    headers=$(read_piece "$at" "$at" "$1" "$headerSpace" full) || return
    while read -r _ _ block json; do
      [ -n "$json" ] || continue
      verify_blob "$json"
      case $? in 0) echo "$block" && return ;; 2) note da-lack no-openssl && return 1 ;; esac
    done <<< "$(grep -E '^[0-9]+ (header|empty) ' <<< "$headers" | sort -k 3 -rn)"
  done
  echo 0
}

# is_before DA_HEIGHT EPOCH_SECONDS: also true for a height that DA has pruned.
is_before() {
  daAnswer=$(ask_da header.GetByHeight "$1")
  [[ $daAnswer =~ $pruned ]] || is_made_before "$2"
}

# highest_on_da ABOVE: prints DA's highest block above ABOVE, or 0. It reads from $daHead back to the time of the member's last block:
# newer headers prove nothing, because a leader that is held back still submits its old ones.
# The note `da-read` is `ABOVE LOW HIGH`: the DA heights above LOW and up to HIGH have no such block, so a later call skips them.
highest_on_da() {
  local top=$daHead bottom found above='' low=0 high=0
  { read -r above low high < "$volatile/da-read"; } 2>/dev/null
  [ "$above" = "$1" ] && ((high <= daHead)) || low=0 high=0
  begin_rounds
  while ((top > 0)); do
    may_read_on || return
    if ((low < top && top <= high)); then bottom=$low
    else
      bottom=$((top > roundHeights ? top - roundHeights : 0))
      ((top <= high || bottom >= high)) || bottom=$high
      read_round $((bottom + 1)) "$top" "$1" "$headerSpace" || continue
      found=$(highest_among "$1") || return
      ((found == 0)) || { echo "$found" && return; }
    fi
    top=$bottom
    if ((top > 0)) && is_before "$top" $((lastBlockAt - daSkew)); then top=0; fi
    note da-read "$1 $top $daHead"
  done
  echo 0
}

# compare_with_da HEIGHT
compare_with_da() {
  local found
  read_node_environment
  has_da_evidence || { note da-lack "$lack" && return 1; }
  rm -f "$volatile/da-lack"
  found=$(highest_on_da "$1") || return
  note on-da "$found" && : > "$volatile/compared"
}

# For `evha check`: prints `ok`, or the evidence that a comparison would lack now.
try_da() {
  read_main_pid
  read_settings
  read_pace
  read_node_environment
  if ! daWait=15 has_da_evidence; then echo "$lack"; elif can_verify; then echo ok; else echo no-openssl; fi
}
