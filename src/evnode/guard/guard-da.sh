# shellcheck shell=bash
# How the guard asks DA (node.md: DA): by the node's own route, and without a token in any command line.

# DA is read in pieces of so many heights, and so many pieces at once.
pieceHeights=16 piecesAtOnce=8
pruned='below Tail|outside sampling window'
declare -A nodeVariable

# Sets $nodePid to the node's own process, and reads its variables for proxies and certificates. Needs $pid.
read_node_environment() {
  local entry launcher
  nodePid=$pid
  launcher=$(readlink -f -- "$binary")
  if head -c 100 -- "$launcher" | grep -qa '^# evha: a node in a container'; then
    launcher=${launcher%/*}
    nodePid=$(timeout 5 docker inspect --format '{{.State.Pid}}' "${launcher##*/}-member")
  fi
  while IFS= read -r -d '' entry; do
    [[ ! ${entry^^} =~ ^(SSL_CERT_(FILE|DIR)|(HTTPS?|NO)_PROXY)=. ]] || nodeVariable[${BASH_REMATCH[1]}]=${entry#*=}
  done < "/proc/$nodePid/environ"
} 2>/dev/null

# Sets $daUrl, and $daProxy as Go chooses it: never for this host itself.
read_da_route() {
  daUrl=${setting[da.address]:-}
  daUrl=${daUrl/#ws/http} daProxy=${nodeVariable[HTTP_PROXY]:-}
  [[ $daUrl != https:* ]] || daProxy=${nodeVariable[HTTPS_PROXY]:-}
  [[ ! $daUrl =~ ://(localhost|127\.[0-9.]+|\[::1\])([:/]|$) ]] || daProxy=''
}

# Prints the lines of curl's configuration that are the same for every request. The node may see other files than the guard.
da_options() {
  local token=${setting[da.auth_token]:-} root=/proc/${nodePid:-self}/root dirs=${nodeVariable[SSL_CERT_DIR]:-}
  read_da_route
  printf 'url = "%s"\nproxy = "%s"\nnoproxy = "%s"\n' "$daUrl" "$daProxy" "${nodeVariable[NO_PROXY]:-}"
  printf 'globoff\nmax-time = %s\nproto = "=http,https"\nwrite-out = "\\n"\nheader = "Content-Type: application/json"\n' "${daWait:-60}"
  [ -z "$token" ] || printf 'header = "Authorization: Bearer %s"\n' "$token"
  [ ! -f "$root${nodeVariable[SSL_CERT_FILE]:-}" ] || printf 'cacert = "%s"\n' "$root${nodeVariable[SSL_CERT_FILE]}"
  [ -z "$dirs" ] || printf 'capath = "%s"\n' "$root${dirs//:/:$root}"
}

# ask_da METHOD PARAMS...: one request for each PARAMS.
ask_da() {
  local method=$1 options params next=''
  options=$(da_options)
  shift
  for params; do
    printf '%s\n%s\ndata = {"jsonrpc":"2.0","id":1,"method":"%s","params":[%s]}\n' "$next" "$options" "$method" "$params"
    next=next
  done | curl -q -s --fail-early -K -
}

# ask_da_head [METHOD]: sets $daHead, and $daAnswer.
ask_da_head() {
  daAnswer=$(ask_da "${1:-header.LocalHead}" '')
  [[ $daAnswer =~ \"result\".*\"height\":\"?([1-9][0-9]{0,17}) ]] && daHead=${BASH_REMATCH[1]}
}

# list_blobs FIRST COUNT ABOVE [full]: reads COUNT answers of blob.GetAll, from the DA height FIRST on. Prints `DA_HEIGHT KIND BLOCK` for each blob of
# a block above ABOVE, and with `full` also its JSON. KIND is data, header, or empty for the header of a block without data.
# It fails unless it has understood every answer.
list_blobs() {
  tr '{' '\n' | awk -v first="$1" -v wanted="$2" -v lowest="$3" -v isFull="${4:-}" -v pruned="$pruned" '
    function digit(k) { return index("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/", substr(blob, k, 1)) - 1 }
    function byte(   k) { k = int(at * 4 / 3) + 1; return int((digit(k) * 64 + digit(k + 1)) / 4 ^ (2 - at++ % 3)) % 256 }
    function varint(   value, scale, one) {
      for (scale = 1; (one = byte()) >= 128 && at < 300; scale *= 128) value += (one - 128) * scale
      return value + one * scale
    }
    function skip(   size) { size = varint(); at += size }
    # Sets `block`. Data begins with the chain id in its metadata, and a header with its version.
    function kind(   tag, size, end) {
      at = block = 0
      if (byte() != 10 || !varint()) return ""
      if ((tag = byte()) == 10) {
        size = varint(); end = at + size
        if (size > 0 && byte() == 10) { skip(); if (byte() == 16) block = varint(); return "data" }
        at = end; tag = byte()
      }
      if (tag != 16) return ""
      block = varint()
      if ((tag = byte()) == 24) { varint(); tag = byte() }
      if (tag == 34) { skip(); tag = byte() }
      # The hash of empty data begins with 6e340b9c.
      return tag != 50 || varint() && byte() == 110 && byte() == 52 && byte() == 11 && byte() == 156 ? "empty" : "header"
    }
    (begin = index($0, "\"data\":\"")) > 0 {
      blob = substr($0, begin + 8, 404)
      if ((found = kind()) == "" || block <= lowest + 0 || block >= 1e15) next
      printf "%.0f %s %.0f", first + understood - 1, found, block
      if (isFull == "") print ""; else print " {" substr($0, 1, index($0, "}"))
      next
    }
    /"result":(\[|null)|blob: not found/ || $0 ~ pruned { understood++ }
    END { exit understood != wanted }'
}

# read_piece FIRST LAST ABOVE NAMESPACES [full]: the same, for those DA heights.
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

# is_forged JSON KEY. Anybody can write to DA. Headers and data both have their signature right after their content.
# Without OpenSSL 3 no blob counts as forged.
is_forged() {
  local file=$volatile/blob-$BASHPID byte at=1 size=0 verdict
  grep -oE '"data":"[^"]*' <<< "$1" | cut -c 9- | base64 -d > "$file"
  for byte in $(od -An -tu1 -j 1 -N 4 "$file"); do
    size=$((size + ((byte & 127) << 7 * (at++ - 1))))
    ((byte >= 128)) || break
  done
  head -c $((at + size)) "$file" | tail -c "$size" > "$file.content"
  head -c $((at + size + 66)) "$file" | tail -c 64 > "$file.signature"
  { base64 -d <<< MCowBQYDK2VwAyEA && base64 -d <<< "$2" | tail -c 32; } > "$file.key"
  verdict=$(openssl pkeyutl -verify -rawin -pubin -keyform DER -inkey "$file.key" -in "$file.content" -sigfile "$file.signature" 2>&1)
  rm -f "$file" "$file".*
  [[ $verdict == *'Signature Verification Failure'* ]]
}

# Sets $chainKey and $lastBlockAt by the member's last block, and $headerSpace and $allSpaces to its namespaces as JSON.
ask_chain() {
  local block host=$rpcHost name spaces=()
  [[ $host != *:* ]] || host="[$host]"
  block=$(curl -q -s -g -m 20 --noproxy '*' -H 'Content-Type: application/json' -d '{"height":"0"}' "http://$host:$rpcPort/evnode.v1.StoreService/GetBlock" |
    grep -oE '"(pubKey|time)": *"[^"]*"')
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
