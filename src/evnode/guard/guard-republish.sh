# shellcheck shell=bash
# A reader of DA forgets a header that it meets twice before the block's data, and includes no block from there on (node.md: DA-included height).
# One more copy, together with the data, frees every reader: the members, and other people's full nodes. The copies are DA's own; nothing is signed.
. guard-da.sh
. atomic-write.sh

# The data of a block may lie so many DA heights below the header of the block before it. One search reads so many heights at most.
dataAheadMax=10 searchMax=20000
# An earlier submission is looked for among so many blocks, and so many DA heights.
blocksBackMax=4096 heightsBackMax=200
# The node's own limit for one submission, in base64.
submissionMax=6500000

# judge_copies INCLUDED IS_SUSPECT: reads the lines of list_blobs in the order of DA. Its first line says why the next block is not included:
#   repeated DA_HEIGHT   its header is there twice before its data, at last at that height. With IS_SUSPECT any second copy counts
#   unread DA_HEIGHT     DA has it in an order that a reader takes, if the reader starts at that height or lower
#   missing              DA lacks its header or its data
# Then it prints `BLOCK DA_HEIGHT...` for each repeated block, with the places of its copies.
judge_copies() {
  awk -v next_block="$(($1 + 1))" -v isSuspect="$2" '
    function is_complete(block) { return copies[block] > 0 && (block in isEmpty || block in dataAt) }
    function is_republished(block) { return block in dataAt && firstDataAt[block] < dataAt[block] && dataAt[block] == headerAt[block] && lastCopies[block] == 1 }
    function is_forgotten(block) { return lastCopies[block] > 1 || block in dataAt && secondAt[block] <= firstDataAt[block] && !is_republished(block) }
    function is_repeated(block) { return is_complete(block) && copies[block] > 1 && (isSuspect || is_forgotten(block)) }
    NF < 3 { next }
    !lowest { lowest = $1 }
    $2 == "data" { dataAt[$3] = $1; if (!($3 in firstDataAt)) firstDataAt[$3] = $1 }
    $2 == "empty" { isEmpty[$3] = 1 }
    $2 != "data" { if (++copies[$3] == 2) secondAt[$3] = $1; lastCopies[$3] = headerAt[$3] == $1 ? lastCopies[$3] + 1 : 1; headerAt[$3] = $1 }
    { places[$3] = places[$3] " " $1 }
    END {
      print is_repeated(next_block) ? "repeated " headerAt[next_block] : is_complete(next_block) ? "unread " lowest : "missing"
      for (block in places) if (is_repeated(block)) print block places[block]
    }'
}

# The node may have noted the second copy of a repeated header, and the first copies then lie further back. They are not below the
# place of an earlier submission. lower_to_earlier_headers BLOCK lowers $place to that.
lower_to_earlier_headers() {
  local own back
  ask_counter "rhb/$1/h" && own=$number || return
  for ((back = 1; back < $1 && back <= blocksBackMax && number >= own && number > 0; back *= 2)); do
    ask_counter "rhb/$(($1 - back))/h" || return
  done
  ((number == 0 || number >= place)) || place=$((number > place - heightsBackMax ? number : place - heightsBackMax))
}

# search_da INCLUDED IS_SUSPECT: notes that judgement. It reads from the place of the last included block, and one round past the next block.
search_da() {
  local first last place=0 kind seen='' judged=missing before=missing
  read_node_environment
  ask_chain && ask_da_head || return
  for kind in h d; do
    ask_counter "rhb/$1/$kind" || return
    ((place > 0 && place < number)) || place=$number
  done
  lower_to_earlier_headers "$1" || return
  # A member that has included nothing has no place yet.
  ((place > 0)) || place=$((daHead - searchMax))
  begin_rounds
  for ((first = place > dataAheadMax ? place - dataAheadMax : 1; first <= daHead && first < place + searchMax; )); do
    [[ $before == missing* ]] || break
    may_read_on || return
    last=$((first + roundHeights > daHead ? daHead : first + roundHeights - 1))
    read_round "$first" "$last" "$1" "$allSpaces" || continue
    seen+=$'\n'$(sort -n <<< "$blobs") first=$((last + 1)) before=$judged
    judged=$(judge_copies "$1" "$2" <<< "$seen")
  done
  printf '%s %s\n' "$1" "$judged" > "$volatile/cause.new" && mv -f "$volatile/cause.new" "$volatile/cause"
}

# A restart does not help a node whose DA start height lies above a block that it has not included. That happens after a rollback of
# its store, or if the height was noted while the member was behind (docs/dev/decisions/0012).
lower_da_start() {
  # The file of keep-da-start.sh; republish.test.ts compares this path with the one that the unit reads.
  local file=${kept%/*}/da/start-height found='' place='' start=''
  { read -r _ found place < "$volatile/cause" && IFS='=' read -r _ start < "$file"; } 2>/dev/null
  [[ $found == unread && $start =~ ^[1-9][0-9]{0,17}$ ]] && ((start > place)) || return 0
  write_atomic "$file" "EVHA_DA_START=$place" &&
    say "This member read DA from height $start, and a block that it has not included lies at $place. Its next start reads DA from there."
}

# Prints the options of a submission as JSON: who signs it, and who pays. The DA node chooses the price.
submit_options() {
  local text name options=''
  text=$(tr '\0' '\n' < "/proc/$pid/cmdline" && grep -v '^ *#' "$home/config/evnode.yaml")
  if [[ $text =~ signing_addresses[^a-z]+([a-z]+1[a-z0-9]{38,}) ]]; then text="signer_address: ${BASH_REMATCH[1]} $text"; fi
  for name in signer_address key_name fee_granter_address; do
    [[ ! $text =~ ${name}[\\\"\ ]*:[\\\"\ ]*([-_.A-Za-z0-9]+) ]] || options+=,\"$name\":\"${BASH_REMATCH[1]}\"
  done
  echo "{${options#,}}"
}

# collect_copies INCLUDED BYTES: sets $copies to the data and headers of the repeated blocks as JSON, as many as fit, and $lastCopied.
collect_copies() {
  local block places at kind json header data file=$volatile/da-blobs
  copies='' lastCopied=0
  while read -r block places; do
    header='' data=''
    for at in $places; do
      [ -e "$file-$at" ] || read_piece "$at" "$at" "$1" "$allSpaces" full > "$file-$at" || return
      # Bash reads a pipe byte by byte, and a file in blocks.
      grep -E "^[0-9]+ [a-z]+ $block " "$file-$at" > "$file-of-block"
      while read -r _ kind _ json; do
        if [ "$kind" = data ]; then [ -n "$data" ] || is_forged "$json" "$chainKey" || data=,$json
        else [ -n "$header" ] || is_forged "$json" "$chainKey" || header=,$json; fi
      done < "$file-of-block"
    done
    [ -n "$header" ] || continue
    ((lastCopied == 0 || ${#copies} + ${#data} + ${#header} <= $2)) || break
    copies+=$data$header lastCopied=$block
  done < <(tail -n +2 "$volatile/cause" | sort -n)
}

# submit_copies INCLUDED TRIES: each failed try halves the size, because a DA may take less than the node assumes.
submit_copies() {
  local copies lastCopied body=$volatile/da-blobs-submission
  read_node_environment
  ask_chain && collect_copies "$1" $((submissionMax >> $2))
  daAnswer='DA did not give the blobs'
  if [ -n "${copies:-}" ]; then
    printf '{"jsonrpc":"2.0","id":1,"method":"blob.Submit","params":[[%s],%s]}' "${copies#,}" "$(submit_options)" > "$body"
    daAnswer=$(daWait=120 da_options | curl -q -s -H Expect: --data-binary "@$body" -K -)
  fi
  rm -f "$volatile"/{cause,da-blobs-*}
  if [[ $daAnswer =~ \"result\":([1-9][0-9]*) ]]; then
    say "The headers of the blocks $(($1 + 1)) to $lastCopied were on DA twice before their data, which stops finality on every node. The guard has published them again, at DA height ${BASH_REMATCH[1]}."
    note republished $(($1 + 1))
  else
    say "The header of block $(($1 + 1)) is on DA twice before its data. The guard could not publish it again: ${daAnswer:0:200}"
  fi
}
