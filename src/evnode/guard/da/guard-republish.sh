# shellcheck shell=bash
# A reader of DA forgets a header that it meets while another one of that height waits for its data, and includes no block from there on (node.md: DA-included height).
# One more copy, together with the data, frees every reader: the members, and other people's full nodes. The copies are DA's own; nothing is signed.
. guard-da.sh
. guard-budget.sh
. guard-settings.sh
. atomic-write.sh

# The data of a block may lie so many DA heights below the header of the block before it. One call reads so many heights at most,
# and remembers so many blocks.
dataAheadMax=10 searchMax=20000 blocksAheadMax=4096
# An earlier submission is looked for among so many blocks, and so many DA heights.
blocksBackMax=4096 heightsBackMax=200
# The node's own limit for one submission, in base64, and a size that no proxy refuses.
submissionMax=6500000 smallPost=30000

# judge_copies INCLUDED IS_SUSPECT: reads the lines of list_blobs in the order of DA. Its first line says why the next block is not included:
#   repeated DA_HEIGHT   a reader forgets its header at that height, which has the last copy. With IS_SUSPECT any second copy counts
#   unread DA_HEIGHT     DA has it in an order that a reader takes, if the reader starts at that height or lower
#   missing              DA lacks its header or its data
# Then it prints `BLOCK DA_HEIGHT...` for each repeated block, with the places of its copies.
judge_copies() {
  awk -v next_block="$(($1 + 1))" -v isSuspect="$2" '
    function is_complete(block) { return copies[block] > 0 && (block in isEmpty || block in hasData) }
    function is_repeated(block) { return is_complete(block) && headers[block] > 1 && (isSuspect || isForgotten[block]) }
    NF < 3 { next }
    !lowest { lowest = $1 }
    # After each DA height a reader joins a waiting header with waiting data. A later copy of the header then waits anew.
    $1 != readAt[$3] && (headerWaits[$3] ~ /empty/ || headerWaits[$3] && dataWaits[$3]) { headerWaits[$3] = dataWaits[$3] = 0 }
    $2 == "data" { hasData[$3] = 1 }
    $2 == "empty" { isEmpty[$3] = 1 }
    $2 == "header" || $2 == "empty" { copies[$3]++ }
    # The reader does not tell chains apart.
    $2 ~ /data/ { dataWaits[$3] = 1 }
    $2 !~ /data/ { headers[$3]++; headerAt[$3] = $1; if (!(isForgotten[$3] = !!headerWaits[$3])) headerWaits[$3] = $2 }
    { readAt[$3] = $1; places[$3] = places[$3] " " $1 }
    END {
      print is_repeated(next_block) ? "repeated " headerAt[next_block] : is_complete(next_block) ? "unread " lowest : "missing"
      for (block in places) if (is_repeated(block)) print block places[block]
    }'
}

# The node may have noted the second copy of a repeated header, and the first copies then lie further back. They are not below the
# DA height of an earlier submission. lower_to_earlier_headers BLOCK lowers $daHeight to that.
lower_to_earlier_headers() {
  local own back
  ask_counter "rhb/$1/h" && own=$number || return
  for ((back = 1; back < $1 && back <= blocksBackMax && number >= own && number > 0; back *= 2)); do
    ask_counter "rhb/$(($1 - back))/h" || return
  done
  ((number == 0 || number >= daHeight)) || daHeight=$((number > daHeight - heightsBackMax ? number : daHeight - heightsBackMax))
}

# Sets $daHeight to the DA height of the last included block, or a little lower.
find_da_height() {
  local kind
  daHeight=0
  for kind in h d; do
    ask_counter "rhb/$1/$kind" || return
    ((daHeight > 0 && daHeight < number)) || daHeight=$number
  done
  lower_to_earlier_headers "$1" || return
  # A member that has included nothing has no DA height yet.
  ((daHeight > 0)) || daHeight=$((daHead - searchMax))
  daHeight=$((daHeight > dataAheadMax ? daHeight - dataAheadMax : 1))
}

# read_on INCLUDED: reads DA up to its head. The file `search` keeps the place: its first line is `INCLUDED BEGIN NEXT` with two DA heights,
# and the others are those of list_blobs. The blobs of the next block are verified; those of later ones only before they are published.
read_on() {
  local file=$volatile/search of='' first until last places verified
  { read -r of daHeight first < "$file"; } 2>/dev/null
  if [ "$of" != "$1" ]; then find_da_height "$1" && first=$daHeight && echo "$1 $daHeight $first" > "$file" || return; fi
  begin_rounds
  for ((until = first + searchMax; first <= daHead; )); do
    ((first < until)) && may_read_on || return
    last=$((first + roundHeights > daHead ? daHead : first + roundHeights - 1))
    read_round "$first" "$last" "$1" "$allSpaces" || continue
    mapfile -t places < <(awk -v block=$(($1 + 1)) '$3 == block && !seen[$1]++ { print $1 }' <<< "$blobs")
    verified=$(set -o pipefail; authentic_blobs $(($1 + 1)) "${places[@]}" | cut -d ' ' -f 1-3) || return
    first=$((last + 1))
    {
      echo "$1 $daHeight $first" && tail -n +2 "$file" &&
        { echo "$verified" && awk -v low=$(($1 + 1)) -v high=$(($1 + blocksAheadMax)) '$3 > low && $3 <= high' <<< "$blobs"; } | sort -n | awk NF
    } > "$file.new" && mv -f "$file.new" "$file" || return
  done
}

# A node reads DA one height after the other, and does not say where it is. note_walk INCLUDED HAS_INCLUDED notes the seconds that it
# may need to reach the next block: from its last included block, or from its DA start height until it has included one.
note_walk() {
  local from=$daHeight to began ended
  to=$(awk -v block=$(($1 + 1)) 'NR > 1 && $3 == block { to = $1 } END { print to + 0 }' "$volatile/search")
  (($2)) || { read_da_start && ((start > from)); } || from=$start
  read -r began _ < /proc/uptime
  read_piece $((to > pieceHeights ? to - pieceHeights + 1 : 1)) "$to" "$1" "$allSpaces" > /dev/null || return
  read -r ended _ < /proc/uptime
  # The node asks for each namespace by itself, and gets twice the time that it should need.
  note walk $((to > from ? (to - from) * 4 * (10#${ended/./} - 10#${began/./}) / pieceHeights / 100 : 0))
}

# search_da INCLUDED IS_SUSPECT [HAS_INCLUDED]: notes the judgement of judge_copies, once it has read DA up to its head.
search_da() {
  local daHeight start judged=''
  read_node_environment
  ask_chain && ask_da_head || return
  read_on "$1" && judged=$(tail -n +2 "$volatile/search" | judge_copies "$1" "$2")
  forget_blobs
  [ -n "$judged" ] && { [[ $judged != unread* ]] || note_walk "$1" "${3:-1}"; } || return
  printf '%s %s\n' "$1" "$judged" > "$volatile/cause.new" && mv -f "$volatile/cause.new" "$volatile/cause"
}

# Sets $start to the DA height at which the member's next process begins; 0 where the node chooses it.
# The file is that of keep-da-start.sh; republish.test.ts compares this path with the one that the unit reads.
read_da_start() {
  start=''
  { IFS='=' read -r _ start < "${kept%/*}/da/start-height"; } 2>/dev/null
  [[ $start =~ ^[1-9][0-9]{0,17}$ ]] || start=0
}

# A restart does not help a node whose DA start height lies above a block that it has not included. That happens after a rollback of
# its store, or if the height was noted while the member was behind (docs/dev/decisions/0012).
lower_da_start() {
  local found='' daHeight='' start
  { read -r _ found daHeight < "$volatile/cause"; } 2>/dev/null
  [ "$found" = unread ] && read_da_start && ((start > daHeight)) || return 0
  write_atomic "${kept%/*}/da/start-height" "EVHA_DA_START=$daHeight" &&
    say "This member read DA from height $start, and a block that it has not included lies at $daHeight. Its next start reads DA from there."
}

# Prints the node's own options of a submission as JSON: who signs it, who pays, and the limits of its price.
submit_options() {
  local text name options='' is='[\\"[:space:]]*:[\\"[:space:]]*'
  text=$(tr '\0' '\n' < "/proc/$pid/cmdline" && print_config | grep -v '^ *#')
  if [[ $text =~ signing_addresses[^a-z]+([a-z]+1[a-z0-9]{38,}) ]]; then text="\"signer_address: ${BASH_REMATCH[1]} $text"; fi
  for name in signer_address key_name fee_granter_address; do
    [[ ! $text =~ \"$name$is([-_.A-Za-z0-9]+) ]] || options+=,\"$name\":\"${BASH_REMATCH[1]}\"
  done
  for name in gas_price is_gas_price_set max_gas_price gas tx_priority; do
    [[ ! $text =~ \"$name$is(true|false|(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?) ]] || options+=,\"$name\":${BASH_REMATCH[1]}
  done
  echo "{${options#,}}"
}

# post_to_da METHOD PARAMS: prints the answer with its head. The body goes through a pipe, because AppArmor may keep curl from a file.
post_to_da() { da_options | curl -q -s -i -H Expect: -K - --data-binary @<(printf '{"jsonrpc":"2.0","id":1,"method":"%s","params":[%s]}' "$1" "$2"); }

# takes_post BYTES: whether a read passes that is padded to that size. It costs no fee.
takes_post() { post_to_da header.LocalHead "$(printf "%$1s")" | head -c 100000 | grep -aq '"result"'; }

# collect_copies BYTES IS_SUSPECT: sets $copies to the data and headers of the repeated blocks as JSON, as many as fit, and $lastCopied.
# Data that exceeds $postMax stays out: its header alone frees a reader too, unless that reads the DA height twice.
collect_copies() {
  local block places kind json header data file=$volatile/da-blobs-$blobsOwner-verified
  copies='' lastCopied=0
  while read -r block places; do
    header='' data=''
    # shellcheck disable=SC2046 # These are numbers.
    authentic_blobs "$block" $(tr ' ' '\n' <<< "$places" | sort -nu) > "$file" || return
    [[ $(cut -d ' ' -f 1-3 "$file" | judge_copies $((block - 1)) "$2") == repeated* ]] || continue
    while read -r _ kind _ json; do
      is_plain_blob "$json" || continue
      if [ "$kind" = data ]; then : "${data:=,$json}"; else : "${header:=,$json}"; fi
    done < "$file"
    [ -n "$header" ] || continue
    ((${#data} + ${#header} <= postMax)) || data=''
    ((lastCopied == 0 || ${#copies} + ${#data} + ${#header} <= $1)) || break
    copies+=$data$header lastCopied=$block
  done < <(tail -n +2 "$volatile/cause" | sort -n)
}

# submit_copies INCLUDED IS_SUSPECT. The note `copies` has that block, its publications, and how often DA found them too large.
# A refusal costs nothing, so it counts neither as a publication nor against the budget.
submit_copies() {
  local copies='' lastCopied postMax=$((2 * submissionMax)) code=0 of='' count halved
  { read -r of count halved < "$volatile/copies"; } 2>/dev/null
  [ "$of" = "$1" ] || count=0 halved=0
  # Another guard may have published them since the last search.
  search_da "$1" "$2" && grep -q "^$1 repeated" "$volatile/cause" && collect_copies $((submissionMax >> halved)) "$2"
  # A proxy may refuse a large POST in any way, also by closing the connection.
  while ((${#copies} > smallPost && postMax > smallPost)) && ! takes_post $((${#copies} + 1000)); do
    postMax=$((${#copies} * 2 / 3))
    takes_post 0 && collect_copies "$postMax" "$2" || copies=''
  done
  rm -f "$volatile/cause"
  [ -n "$copies" ] || { [ -z "${blobsOwner:-}" ] || forget_blobs; return; }
  spend_remedy
  note copies "$1 $((count + 1)) $halved"
  daAnswer=$(set -o pipefail; daWait=120 post_to_da blob.Submit "[${copies#,}],$(submit_options)" | tail -c 2000) || code=$?
  forget_blobs
  if [[ $daAnswer =~ \"result\":([1-9][0-9]{0,17}) ]]; then
    say "The headers of the blocks $(($1 + 1)) to $lastCopied were on DA twice in a row without their data, which stops finality on every node. The guard has published them again, at DA height ${BASH_REMATCH[1]}."
    note republished $(($1 + 1))
    return
  fi
  if [[ ${daAnswer,,} =~ too\ (large|big)|size|^http/[0-9.]+\ 413 ]] && ((halved < 10)); then halved=$((halved + 1)); fi
  # After a timeout DA may still publish them.
  if ((code == 7)) || [[ $daAnswer =~ \"error\"|^HTTP/[0-9.]+\ 4 && ! $daAnswer =~ timed\ out|deadline|mempool ]]; then refund_remedy; else count=$((count + 1)); fi
  note copies "$1 $count $halved"
  # Only DA's own reason is quoted: a proxy's page may repeat the address, which may have a key.
  [[ $daAnswer =~ \"error\":\ *\{.* || $daAnswer =~ ^HTTP/[0-9.]+\ [0-9]+ ]] && daAnswer=${BASH_REMATCH[0]} || daAnswer="curl exits $code"
  log_for_member "The header of block $(($1 + 1)) is on DA twice in a row without its data. The guard could not publish it again: ${daAnswer:0:200}"
}
