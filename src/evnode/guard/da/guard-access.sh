# shellcheck shell=bash
# What the guard finds out about its member's own DA node: whether it answers, takes submissions, or is gone.
. node-sentences.sh
. guard-compare.sh
. guard-da.sh
. guard-pause-da.sh
. guard-republish.sh

# The fee for the smallest blob (feeMin in celestia.ts).
feeMin=320
# A DA node that is gone is refused for so many seconds at a time.
refusalSeconds=10

# Sets $funds to the highest balance of the accounts that the node's settings name, or else of the DA node's own; to '' if unknown.
read_funds() {
  local accounts answers amount
  # The DA node knows nothing of the signer's account.
  ! has_tx_signer || { funds='' && return; }
  accounts=$({ print_config && tr '\0' '\n' < "/proc/$pid/cmdline"; } | sed 's/#.*//' | grep -oE 'celestia1[0-9a-z]{38,58}' | sort -u | head -n 20 | sed 's/.*/"&"/')
  # shellcheck disable=SC2086 # One request for each account.
  answers=$(if [ -z "$accounts" ]; then ask_da state.Balance ''; else ask_da state.BalanceForAddress $accounts; fi)
  funds=
  while read -r amount; do ((${funds:-0} > amount)) || funds=$amount; done < <(sed -n 's/.*"amount": *"0*\([0-9]\{1,18\}\)".*/\1/p' <<< "$answers")
}

# A node that polls submits by POST, and its way to DA may limit those. The transactions that wait show how much a leader would send.
takes_waiting_blocks() {
  local block host=$rpcHost
  [[ ${setting[da.address]:-} == *@* ]] || has_logged "$saysPolling" all || return 0
  [[ $host != *:* ]] || host="[$host]"
  daWait=30 takes_post "$(for ((block = submittedBoth + 1; block <= stored && block <= submittedBoth + 500; block++)); do
    ((block == submittedBoth + 1)) || echo next
    printf '%s\n' "url = http://$host:$rpcPort/evnode.v1.StoreService/GetBlock" "data = {\"height\":$block}" 'header = Content-Type:application/json' globoff 'noproxy = *'
  done | timeout 10 curl -q -s -K - 2>/dev/null | tr ']' '\n' | grep -o '"txs":.*' | head -c "$submissionMax" | wc -c)"
}

# The guard speaks no gRPC, so it knows only whether the endpoint takes a connection.
try_signer_endpoint() {
  local connectedAfter
  connectedAfter=$(daWait=3 on_submit_route da_options | sed '/^url/s,https:,http:,' | curl -q -s -o /dev/null -K - -w '%{time_connect}')
  [[ $connectedAfter == *[1-9]* ]] && access=1 || access=0
  ((access))
}

# Fails when the DA node cannot submit. Sets $access to all that the guard knows of it. Celestia checks the token and its consensus node
# before it rejects an empty submission, which costs nothing.
try_submission() {
  local funds isTaken=0 daWait=10 answersMax=100000
  ! has_tx_signer || { try_signer_endpoint; return; }
  [[ ! $(ask_da blob.Submit '[],{}') =~ \"result\"|no\ blobs\ provided ]] || isTaken=1
  read_funds
  access="$isTaken ${funds:--} $(cksum <<< "${setting[da.address]:-} ${setting[da.auth_token]:-}")"
  ((isTaken && ${funds:-$feeMin} >= feeMin)) && takes_waiting_blocks
}

# A submission that hangs logs nothing. It is the node's fault only while DA makes blocks.
has_failed_to_submit() {
  [ "$role" = leader ] && ((unsentAge > submitWait)) || return 1
  has_logged "$saysDaFailed" all "--since=-$((2 * daBlock + 20))s" || { is_submission_overdue && daWait=10 ask_synced_head; }
}

# Sets $da. DA is tried only while no block reaches it. Not every cause shows in that trial, so a member that has failed as the leader
# counts as unable until its access changes or another member submits. That keeps the lead from circling.
judge_submissions() {
  local height=0 failed='' access
  da=ok
  { read -r height failed < "$volatile/refused"; } 2>/dev/null
  if [ -n "$failed" ] && ((submittedBoth > height)); then failed='' && rm -f "$volatile/refused"; fi
  ! has_failed_to_submit || da='has-failed'
  # With that strategy a leader may submit nothing for hours.
  [[ $da != ok || -n $failed ]] || { ((unsentAge > submitWait)) && [ "${setting[da.batching_strategy]:-}" != size ]; } || return 0
  try_submission || { da=cannot-submit && : > "$volatile/unable"; }
  if [[ $da != ok && $role == leader ]]; then note refused "$submittedBoth $access"; fi
  [[ $da != ok || $access != "$failed" ]] || da='has-failed'
}

probe_da() {
  local da=bad
  read_node_environment
  ! daWait=10 ask_da_head || judge_submissions
  note da "$da"
}

# While another member submits, nothing else shows that this one could not. A balance is only read; a member that has failed is tried.
probe_account() {
  local funds access daWait=10 answersMax=100000
  read_node_environment
  if [ -e "$volatile/unable" ]; then ! try_submission || rm -f "$volatile/unable"
  elif read_funds && ((${funds:-$feeMin} < feeMin)); then : > "$volatile/unable"; fi
}

# A slow DA node accepts a connection at once. curl exits 28 after a timeout. It may report no connection before TLS is done,
# so it asks that port without TLS, and therefore without key and token.
is_da_gone() {
  local connectedAfter
  if [[ ${setting[da.address]:-} =~ ^(https|wss)://([^/?]*@)?(\[[^]]*\]|[^/?:]+)(:[0-9]+)? ]]; then
    local proxy=${nodeVariable[HTTPS_PROXY]:-} unproxied=${nodeVariable[NO_PROXY]:-}
    local -A setting=([da.address]="http://${BASH_REMATCH[3]}${BASH_REMATCH[4]:-:443}") nodeVariable=([HTTP_PROXY]="$proxy" [NO_PROXY]="$unproxied")
  fi
  connectedAfter=$(daWait=1 da_options | curl -q -s -o /dev/null -K - -w '%{time_connect}')
  (($? == 28)) && [[ $connectedAfter != *[1-9]* ]]
}

# A new leader asks DA for its head before its first block, and goes on at any error (node.md: Start order).
# So the host refuses the node's connections to a DA node that drops them.
refuse_gone_da() {
  local pauseName=$pauseName-gone daPauseMax=$refusalSeconds
  [ ! -e "/run/$pauseName" ] || return 0
  read_node_environment
  is_da_gone && refuse_da
}
