# shellcheck shell=bash
# Calls to the Engine API of the member's execution client. Only builtins get the secret as an argument.
. guard-untrusted.sh

bytes_of() {
  local k
  for ((k = 0; k < ${#1}; k += 2)); do printf %b "\\x${1:k:2}"; done
}

base64url() { base64 -w 0 | tr '+/' '-_' | tr -d =; }

# keyed_hash KEY PAD: one half of HMAC-SHA256 over the input. A host need not have openssl, which would show the key to `ps`.
keyed_hash() {
  local k padded=''
  for ((k = 0; k < 128; k += 2)); do printf -v padded %s%02x "$padded" $((16#0${1:k:2} ^ $2)); done
  bytes_of "$({ bytes_of "$padded" && cat; } | sha256sum | cut -c 1-64)"
}

# Sets $engineToken, which a client accepts for a minute. The node's unit may have mounts of its own.
# The node's user reads the secret, or the guard would sign with any secret that the node names.
make_engine_token() {
  local file=${setting[evm.jwt-secret-file]:-} from=cwd key
  [[ $file != /* ]] || from=root
  key=$(cd "/proc/$pid/$from" && as_user_of "$pid" timeout 2 head -c 200 "./$file" 2>/dev/null | tr -d '\0')
  [[ $key =~ ^[[:space:]]*(0x)?([0-9a-fA-F]{64})[[:space:]]*$ ]] || return 1
  key=${BASH_REMATCH[2]}
  engineToken=$(printf '{"alg":"HS256","typ":"JWT"}' | base64url).$(printf '{"iat":%(%s)T}' -1 | base64url)
  engineToken+=.$(printf %s "$engineToken" | keyed_hash "$key" 0x36 | keyed_hash "$key" 0x5c | base64url)
}

# ask_engine METHOD PARAMS: sets $answer, and fails unless that has a result.
ask_engine() {
  local url=${setting[evm.engine-url]:-http://localhost:8551}
  answer=$({ curl_option url "${url/#ws/http}" && curl_option header "Authorization: Bearer $engineToken"; } |
    curl -q -s -g -m 5 --proto =http,https -H 'Content-Type: application/json' -K - \
      -d "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"$1\",\"params\":[$2]}" | head -c 4000000)
  [[ $answer == *'"result":{'* ]]
}

# field NAME VARIABLE: copies a hexadecimal field of $answer.
field() { [[ $answer =~ \"$1\":\"(0x[0-9a-fA-F]+)\" ]] && printf -v "$2" %s "${BASH_REMATCH[1]}"; }
