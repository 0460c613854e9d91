# shellcheck shell=bash
# Reads DA's blobs (node.md: DA). Anybody can write to DA, so a blob counts only with the chain's id and the chain's signature.

pruned='below Tail|outside sampling window'
# After its content and its signature a blob has only its signer, and a second signature.
blobTailMax=220

# A blob has its signer's key at any offset, and base64 has three forms for that.
key_forms() {
  local bytes
  for bytes in 30 31 32; do base64 -d <<< "$chainKey" | tail -c "$bytes" | head -c 30 | base64; done | tr '\n' ' '
}

# list_blobs FIRST COUNT ABOVE [full]: reads COUNT answers of blob.GetAll, from the DA height FIRST on. Prints `DA_HEIGHT KIND BLOCK` for each blob
# of a block above ABOVE, and with `full` also its JSON. KIND is data, header, or empty for the header of a block without data.
# Without $chainId or $chainKey a blob is another chain's: its KIND begins with `other-`, and it has no JSON.
# It fails unless it has understood every answer.
list_blobs() {
  tr '{' '\n' | CHAIN_ID=$chainId awk -v keyForms="$(key_forms)" -v first="$1" -v wanted="$2" -v lowest="$3" -v isFull="${4:-}" -v pruned="$pruned" '
    function digit(k) { return index("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/", substr($0, begin + 7 + k, 1)) - 1 }
    function byte(   k) { if (at >= end) { at++; return 0 } k = int(at * 4 / 3) + 1; return int((digit(k) * 64 + digit(k + 1)) / 4 ^ (2 - at++ % 3)) % 256 }
    function varint(   value, scale, one) {
      for (scale = 1; (one = byte()) >= 128 && scale < 1e19; scale *= 128) value += (one - 128) * scale
      return value + one * scale
    }
    function enter(   size) { size = varint(); if (at + size < end) end = at + size }
    function text(size,   found) { while (size-- > 0 && length(found) < 200) found = found sprintf("%c", byte()); return found }
    function has_key(   forms, k) { for (k = split(keyForms, forms); k > 0; k--) if (index($0, forms[k])) return 1 }
    # Sets `block`. Data begins with its metadata, which begins with the chain id. A header begins with its version.
    function kind(   found, idTag, tag, fields, size, after, id) {
      at = block = 0; end = length($0) * 3 / 4
      if (byte() != 10) return ""
      enter(); after = at; found = "empty"; idTag = 98
      if (byte() == 10 && varint() > 0 && byte() == 10) { at = after + 1; enter(); found = "data"; idTag = 10 } else at = after
      while (at < end && fields++ < 40) {
        tag = varint(); size = varint()
        if (tag == 16) block = size
        if (tag % 8 != 2) continue
        after = at + size
        if (tag == idTag) id = text(size)
        # The hash of empty data begins with 6e340b9c.
        if (tag == 50 && found == "empty" && size > 0 && !(byte() == 110 && byte() == 52 && byte() == 11 && byte() == 156)) found = "header"
        at = after
      }
      return at != end ? "" : id "" == ENVIRON["CHAIN_ID"] "" && has_key() ? found : "other-" found
    }
    (begin = index($0, "\"data\":\"")) > 0 {
      if ((found = kind()) == "" || block <= lowest + 0 || block >= 1e15) next
      printf "%.0f %s %.0f", first + understood - 1, found, block
      if (isFull == "" || found ~ /^other/) print ""; else print " {" substr($0, 1, index($0, "}"))
      next
    }
    /"result":(\[|null)|blob: not found/ || $0 ~ pruned { understood++ }
    END { exit understood != wanted }'
}

can_verify() { [[ $(openssl pkeyutl -help 2>&1) == *-rawin* ]]; }

# verify_blob JSON: returns 0 if $chainKey has signed it, 1 if it is forged, and 2 if that is unknown, as without OpenSSL 3.
# Headers and data both have their signature right after their content.
verify_blob() {
  local file=$volatile/blob-$BASHPID byte=128 at=1 size=0 tail verdict=''
  grep -oE '"data":"[^"]*' <<< "$1" | head -n 1 | cut -c 9- > "$file.text" || return 2
  if ! base64 -d "$file.text" > /dev/null 2>&1; then verdict=Failure
  elif base64 -d "$file.text" > "$file"; then
    for byte in $(od -An -tu1 -j 1 -N 4 "$file"); do
      size=$((size + ((byte & 127) << 7 * (at++ - 1))))
      ((byte >= 128)) || break
    done
    tail=$(($(wc -c < "$file") - at - size))
    if ((byte >= 128 || size == 0 || tail < 66 || tail > blobTailMax)); then verdict=Failure
    else
      head -c $((at + size)) "$file" | tail -c "$size" > "$file.content" && head -c $((at + size + 66)) "$file" | tail -c 64 > "$file.signature" &&
        { base64 -d <<< MCowBQYDK2VwAyEA && base64 -d <<< "$chainKey" | tail -c 32; } > "$file.key" &&
        verdict=$(openssl pkeyutl -verify -rawin -pubin -keyform DER -inkey "$file.key" -in "$file.content" -sigfile "$file.signature" 2>/dev/null)
    fi
  fi
  rm -f "$file" "$file".*
  case $verdict in *Successfully) return 0 ;; *Failure) return 1 ;; *) return 2 ;; esac
}

# keep_authentic FILE: prints those of its full lines whose blob is verified. It fails when that is unknown of one.
keep_authentic() {
  local line
  # Bash reads a pipe byte by byte, and a file in blocks.
  while read -r line; do
    [[ ${line:0:30} != *other-* ]] || continue
    verify_blob "$line"
    case $? in 0) printf '%s\n' "$line" ;; 2) return 1 ;; esac
  done < "$1"
}

# is_plain_blob JSON: it has only what a blob of this chain's namespaces has, so DA would publish the verified data and nothing else.
is_plain_blob() {
  local rest text='"[A-Za-z0-9+/=]*"'
  rest=$(sed -E "s|\"data\":$text|\"index\":0|" <<< "$1" | head -c 1000)
  [[ $rest =~ ^\{\"namespace\":($text)(,\"(commitment|signer|share_version|index)\":($text|-?[0-9]+|null))+\}$ && $allSpaces == *"${BASH_REMATCH[1]}"* ]]
}
