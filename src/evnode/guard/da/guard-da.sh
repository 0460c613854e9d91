# shellcheck shell=bash
# How the guard asks DA (node.md: DA).
. guard-da-route.sh
. guard-blobs.sh

# DA is read in pieces of so many heights, and so many pieces at once.
pieceHeights=16 piecesAtOnce=8
# The most bytes that are read of one piece.
answersMax=200000000

# ask_da METHOD PARAMS...: one request for each PARAMS.
ask_da() {
  local method=$1 options params next=''
  options=$(da_options) || return
  shift
  for params; do
    printf '%s\n%s\ndata = {"jsonrpc":"2.0","id":1,"method":"%s","params":[%s]}\n' "$next" "$options" "$method" "$params"
    next=next
  done | curl -q -s --fail-early -K - | head -c "$answersMax"
}

# ask_da_head [METHOD]: sets $daHead, and $daAnswer.
ask_da_head() {
  daAnswer=$(answersMax=1000000 ask_da "${1:-header.LocalHead}" '')
  [[ $daAnswer =~ \"result\".*\"height\":\"?([1-9][0-9]{0,17}) ]] && daHead=${BASH_REMATCH[1]}
}

# read_piece FIRST LAST ABOVE NAMESPACES [full]: prints the lines of list_blobs for those DA heights.
read_piece() {
  local height asked=()
  for ((height = $1; height <= $2; height++)); do asked+=("$height,[$4]"); done
  ask_da blob.GetAll "${asked[@]}" | list_blobs "$1" ${#asked[@]} "$3" "${5:-}"
}

# Several pieces write to one pipe, and a buffer may end within a line.
line_by_line() { while read -r line; do echo "$line"; done; }

# read_round FIRST LAST ABOVE NAMESPACES: sets $blobs to those lines, in no order. A failure may be a rate limit,
# so the next round is narrower, and comes a second later.
read_round() {
  local first
  blobs=$(for ((first = $1; first <= $2; first += pieceHeights)); do
    { read_piece "$first" $((first + pieceHeights > $2 ? $2 : first + pieceHeights - 1)) "$3" "$4" || echo failed; } | line_by_line &
  done)
  [[ $blobs == *failed* ]] || { failedRounds=0 && return; }
  failedRounds=$((failedRounds + 1)) roundHeights=$((roundHeights > 8 ? roundHeights / 4 : 2))
  sleep 1
  return 1
}

begin_rounds() { roundHeights=$((pieceHeights * piecesAtOnce)) failedRounds=0; }
may_read_on() { ((failedRounds < 6)); }

# authentic_blobs BLOCK DA_HEIGHT...: prints the full lines of that block's verified blobs, and of other chains' at its height. DA's answers stay until forget_blobs.
authentic_blobs() {
  local block=$1 at file=$volatile/da-blobs-$blobsOwner
  shift
  for at; do
    [ -e "$file-$at" ] || { read_piece "$at" "$at" 0 "$allSpaces" full > "$file-new" && mv -f "$file-new" "$file-$at"; } || return
    grep -E "^[0-9]+ [a-z-]+ $block( |$)" "$file-$at" > "$file-of-block"
    (($? < 2)) && keep_authentic "$file-of-block" || return
    grep -E '^[0-9]+ other-' "$file-of-block" || :
  done
}

forget_blobs() { rm -f "$volatile/da-blobs-$blobsOwner"-*; }

# Sets $chainId, $chainKey and $lastBlockAt by the member's last block, and $headerSpace and $allSpaces to its namespaces as JSON.
ask_chain() {
  local block host=$rpcHost name spaces=()
  blobsOwner=$BASHPID
  [[ $host != *:* ]] || host="[$host]"
  block=$(curl -q -s -g -m 20 --noproxy '*' -H 'Content-Type: application/json' -d '{"height":"0"}' "http://$host:$rpcPort/evnode.v1.StoreService/GetBlock" |
    grep -oE '"(pubKey|time|chainId)": *"[^"]{1,200}"' | head -n 20)
  [[ $block =~ \"chainId\":\ *\"([^\"]+)\" ]] && chainId=${BASH_REMATCH[1]} || return
  [[ $block =~ \"pubKey\":\ *\"([A-Za-z0-9+/=]{44,48})\" ]] && chainKey=${BASH_REMATCH[1]} || return
  [[ $block =~ \"time\":\ *\"([1-9][0-9]{9})[0-9]{9}\" ]] && lastBlockAt=${BASH_REMATCH[1]} || return
  ask /evnode.v1.ConfigService/GetNamespace '{}' || return
  for name in header data; do
    [[ $answer =~ \"${name}Namespace\":\ *\"(0x)?([0-9a-f]{58})\" ]] || return
    # shellcheck disable=SC2001 # Bash has & in a replacement only from 5.2 on.
    spaces+=("\"$(printf %b "$(sed 's/../\\x&/g' <<< "${BASH_REMATCH[2]}")" | base64)\"")
  done
  headerSpace=${spaces[0]} allSpaces=${spaces[0]}
  [ "${spaces[1]}" = "$headerSpace" ] || allSpaces+=,${spaces[1]}
}
