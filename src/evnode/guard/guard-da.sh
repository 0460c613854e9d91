# shellcheck shell=bash disable=SC2154,SC2034 # The files of the guard share their variables.
# What the guard asks DA (node.md: DA). After a restore of whole machines only DA knows that the chain was further.

# DA is read in pieces of so many heights, and so many pieces at once. Its clock may be this many seconds behind the chain's.
pieceHeights=16 piecesAtOnce=4 daSkew=60
pruned='below Tail|outside sampling window'

# ask_da METHOD PARAMS...: one request for each PARAMS. The token is in no command line.
ask_da() {
  local method=$1 url=${setting[da.address]:-} token=${setting[da.auth_token]:-} params next=''
  shift
  for params; do
    printf '%s\nurl = "%s"\ngloboff\nmax-time = %s\nproto = "=http,https"\nwrite-out = "\\n"\n' "$next" "${url/#ws/http}" "${daWait:-60}"
    printf 'header = "Content-Type: application/json"\n'
    [ -z "$token" ] || printf 'header = "Authorization: Bearer %s"\n' "$token"
    printf 'data = {"jsonrpc":"2.0","id":1,"method":"%s","params":[%s]}\n' "$method" "$params"
    next=next
  done | curl -q -s --fail-early -K -
}

# Sets $daHead.
ask_da_head() { [[ $(ask_da header.LocalHead '') =~ \"result\".*\"height\":\"?([1-9][0-9]{0,17}) ]] && daHead=${BASH_REMATCH[1]}; }

# Reads COUNT answers of blob.GetAll, and prints `HEIGHT BLOB` for each header above HEIGHT. It fails unless it has understood every answer.
headers_above() {
  awk -v lowest="$1" -v wanted="$2" -v pruned="$pruned" '
    function digit(k) { return index("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/", substr(blob, k, 1)) - 1 }
    function byte(   k) { k = int(at * 4 / 3) + 1; return int((digit(k) * 64 + digit(k + 1)) / 4 ^ (2 - at++ % 3)) % 256 }
    function varint(   value, scale, one) {
      for (scale = 1; (one = byte()) >= 128 && at < 64; scale *= 128) value += (one - 128) * scale
      return value + one * scale
    }
    /"result":(\[|null)|blob: not found/ || $0 ~ pruned { understood++ }
    {
      for (count = split($0, blobs, "\"data\":\""); count > 1; count--) {
        blob = substr(blobs[count], 1, index(blobs[count], "\"") - 1)
        at = 0
        if (byte() != 10 || !varint()) continue
        if ((tag = byte()) == 10) { skipped = varint(); at += skipped; tag = byte() }
        if (tag == 16 && (height = varint()) > lowest + 0 && height < 1e15) printf "%.0f %s\n", height, blob
      }
    }
    END { exit understood != wanted }'
}

# is_forged BLOB KEY. Anybody can write to DA. Without OpenSSL 3 no header counts as forged.
is_forged() {
  local file=$volatile/blob-$BASHPID byte at=1 size=0 verdict
  base64 -d <<< "$1" > "$file"
  for byte in $(od -An -tu1 -j 1 -N 4 "$file"); do
    size=$((size + ((byte & 127) << 7 * (at++ - 1))))
    ((byte >= 128)) || break
  done
  head -c $((at + size)) "$file" | tail -c "$size" > "$file.header"
  head -c $((at + size + 66)) "$file" | tail -c 64 > "$file.signature"
  { base64 -d <<< MCowBQYDK2VwAyEA && base64 -d <<< "$2" | tail -c 32; } > "$file.key"
  verdict=$(openssl pkeyutl -verify -rawin -pubin -keyform DER -inkey "$file.key" -in "$file.header" -sigfile "$file.signature" 2>&1)
  rm -f "$file" "$file".*
  [[ $verdict == *'Signature Verification Failure'* ]]
}

# read_piece TOP ABOVE NAMESPACE KEY: prints the highest block above ABOVE at the DA heights from TOP down, or 0. It prints nothing if DA fails.
read_piece() {
  local height blob headers asked=()
  for ((height = $1; height > 0 && height > $1 - pieceHeights; height--)); do asked+=("$height,[\"$3\"]"); done
  ((${#asked[@]} > 0)) || { echo 0 && return; }
  headers=$(ask_da blob.GetAll "${asked[@]}" | headers_above "$2" ${#asked[@]}) || return
  while read -r height blob; do
    if [ -n "$blob" ] && ! is_forged "$blob" "$4"; then echo "$height" && return; fi
  done < <(printf '%s\n' "$headers" | sort -rn 2>/dev/null)
  echo 0
}

# is_before DA_HEIGHT EPOCH_SECONDS: also true for a height that DA has pruned.
is_before() {
  local said seconds
  said=$(ask_da header.GetByHeight "$1")
  [[ ! $said =~ $pruned ]] || return 0
  [[ $said =~ \"time\":\"([1-9][-0-9T:.Z+]+)\" ]] && seconds=$(date -d "${BASH_REMATCH[1]}" +%s) && ((seconds < $2))
}

# highest_on_da ABOVE EPOCH_SECONDS NAMESPACE KEY: prints DA's highest block above ABOVE, or 0. It reads back to the time of the member's
# last block: newer headers prove nothing, because a leader that is held back still submits its old ones.
highest_on_da() {
  local top piece found failed=0
  ask_da_head || return
  for ((top = daHead; top > 0; )); do
    mapfile -t found < <(for ((piece = 0; piece < piecesAtOnce; piece++)); do read_piece $((top - piece * pieceHeights)) "$1" "$3" "$4" & done | sort -rn)
    if ((${#found[@]} < piecesAtOnce)); then
      ((++failed < 3)) && continue
      return 1
    fi
    ((found[0] == 0)) || { echo "${found[0]}" && return; }
    top=$((top - piecesAtOnce * pieceHeights)) failed=0
    if ((top > 0)) && is_before "$top" $(($2 - daSkew)); then break; fi
  done
  echo 0
}

# compare_with_da HEIGHT: the member names its namespace, and its last block has the time and the key.
compare_with_da() {
  local block key seconds namespace found host=$rpcHost
  [[ $host != *:* ]] || host="[$host]"
  block=$(curl -q -s -g -m 20 --noproxy '*' -H 'Content-Type: application/json' -d '{"height":"0"}' "http://$host:$rpcPort/evnode.v1.StoreService/GetBlock" |
    grep -oE '"(pubKey|time)": *"[^"]*"')
  [[ $block =~ \"pubKey\":\ *\"([A-Za-z0-9+/=]{44,48})\" ]] && key=${BASH_REMATCH[1]} || return
  [[ $block =~ \"time\":\ *\"([1-9][0-9]{9})[0-9]{9}\" ]] && seconds=${BASH_REMATCH[1]} || return
  ask /evnode.v1.ConfigService/GetNamespace '{}' && [[ $answer =~ \"headerNamespace\":\ *\"(0x)?([0-9a-f]{58})\" ]] || return
  # shellcheck disable=SC2001 # Bash has & in a replacement only from 5.2 on.
  namespace=$(printf %b "$(sed 's/../\\x&/g' <<< "${BASH_REMATCH[2]}")" | base64)
  found=$(highest_on_da "$1" "$seconds" "$namespace" "$key") || return
  note on-da "$found" && : > "$volatile/compared"
}
