# shellcheck shell=bash
# How the guard asks DA (node.md: DA): by the node's own route, and without a token in any command line.
. guard-untrusted.sh
. guard-blobs.sh

# DA is read in pieces of so many heights, and so many pieces at once.
pieceHeights=16 piecesAtOnce=8
# The most bytes that are read of one piece.
answersMax=200000000
declare -A nodeVariable

# Sets $nodePid to the node's own process, and reads its variables for proxies and certificates. Needs $pid.
read_node_environment() {
  local entry launcher
  nodePid=$pid
  launcher=$(readlink -f -- "$binary")
  if head -c 100 -- "$launcher" | grep -qa '^# evha: a node in a container'; then
    launcher=${launcher%/*}
    nodePid=$(timeout 5 docker inspect --format '{{.State.Pid}}' "${launcher##*/}-member")
    [[ $nodePid =~ ^[1-9][0-9]{0,9}$ ]] || nodePid=$pid
  fi
  while IFS= read -r -d '' entry; do
    [[ ! ${entry^^} =~ ^(SSL_CERT_(FILE|DIR)|(HTTPS?|NO)_PROXY)=. ]] || nodeVariable[${BASH_REMATCH[1]}]=${entry#*=}
  done < "/proc/$nodePid/environ"
} 2>/dev/null

has_tx_signer() { [ "${setting[da.tx_signer.enabled]:-}" = true ]; }

# on_submit_route COMMAND...: runs it with the route that submits in the place of DA's. Go chooses the proxy of a gRPC endpoint as for https.
on_submit_route() {
  has_tx_signer || { "$@"; return; }
  local address=${setting[da.address]:-} token=${setting[da.auth_token]:-} endpoint=${setting[da.tx_signer.grpc_address]:-} code=0
  setting[da.address]=https://${endpoint##*/} setting[da.auth_token]=''
  "$@" || code=$?
  setting[da.address]=$address setting[da.auth_token]=$token
  return "$code"
}

# Sets $daUrl, and $daProxy as Go chooses it: never for this host itself. It fails for a proxy with a path, by which curl opens a socket's file.
read_da_route() {
  daUrl=${setting[da.address]:-}
  daUrl=${daUrl/#ws/http} daProxy=${nodeVariable[HTTP_PROXY]:-}
  [[ $daUrl != https:* ]] || daProxy=${nodeVariable[HTTPS_PROXY]:-}
  [[ ! $daUrl =~ ://([^/]*@)?(localhost|127\.[0-9.]+|\[::1\])([:/]|$) ]] || daProxy=''
  [[ $daProxy =~ ^((https?|socks5h?)://)?[^/]*/?$ ]]
}

# Prints the lines of curl's configuration that are the same for every request; nothing for a route that is not sound.
# The node may see other files than the guard.
da_options() {
  local token=${setting[da.auth_token]:-} root=/proc/${nodePid:-self}/root file=${nodeVariable[SSL_CERT_FILE]:-} dirs=${nodeVariable[SSL_CERT_DIR]:-} options
  read_da_route && options=$(
    curl_option url "$daUrl" && curl_option proxy "$daProxy" && curl_option noproxy "${nodeVariable[NO_PROXY]:-}" &&
      { [ -z "$token" ] || curl_option header "Authorization: Bearer $token"; } &&
      { [ ! -f "$root$file" ] || curl_option cacert "$root$file"; } && { [ -z "$dirs" ] || curl_option capath "$root${dirs//:/:$root}"; }
  ) || return
  printf '%s\ngloboff\nmax-time = %s\nproto = "=http,https"\nwrite-out = "\\n"\nheader = "Content-Type: application/json"\n' "$options" "${daWait:-60}"
}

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
