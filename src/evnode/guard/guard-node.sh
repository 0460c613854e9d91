# shellcheck shell=bash
# What the guard asks the member's process.

# exchange REQUEST: prints the beginning of the answer.
exchange() {
  exec 3<> "/dev/tcp/$rpcHost/$rpcPort" || return
  printf %s "$1" >&3
  # The state of the test application follows the height, and grows without end.
  read -r -N 700 answer <&3
  printf %s "$answer"
}

# ask PATH [BODY]: sets $answer. It returns 1 for a closed port, and 2 for no answer. Builtins only, because it runs several times a second.
ask() {
  local body=${2:-} code=0 request
  answer=
  if [ -z "$body" ]; then printf -v request 'GET %s HTTP/1.0\r\n\r\n' "$1"
  else printf -v request 'POST %s HTTP/1.0\r\nContent-Type: application/json\r\nContent-Length: %s\r\n\r\n%s' "$1" "${#body}" "$body"; fi
  # Bash has no time limit for a connection, and a port that drops packets would keep it for minutes. So a subshell connects.
  exec 3< <(exchange "$request" 2>/dev/null)
  read -r -N 700 -t 2 answer <&3 2>/dev/null || code=$?
  exec 3<&-
  ((code <= 128)) || kill -KILL $! 2>/dev/null
  # After a timeout the answer is incomplete, so it is dropped. Bash has kept the rest in its buffer, and would give
  # that to the next `read` of any file; reading /dev/null empties the buffer.
  ((code <= 128)) || { answer= && read -r -N 700 _ < /dev/null; }
  [ -n "$answer" ] || return $((code > 128 ? 2 : 1))
}

# accepts HOST/PORT: whether it takes a connection within the time of `ask`.
accepts() {
  read -r -t 2 _ < <({ : <> "/dev/tcp/$1" && echo; } 2>/dev/null) && return
  (($? <= 128)) || kill -KILL $! 2>/dev/null
  return 1
}

# Sets $role to leader, follower, closed or silent.
ask_role() {
  ask /raft/node
  case $?:$answer in
    1:*) role=closed ;;
    *'"is_leader":true'*) role=leader ;;
    *'"is_leader":false'*) role=follower ;;
    *) role=silent ;;
  esac
}

# Sets $stored to the height of the store, and $blockTime to the time of its last block.
ask_height() {
  ask /evnode.v1.StoreService/GetState '{}' || return 1
  blockTime=
  [[ ! $answer =~ \"lastBlockTime\":\ *\"([^\"]+) ]] || blockTime=${BASH_REMATCH[1]}
  if [[ $answer =~ \"lastBlockHeight\":\ *\"([1-9][0-9]{0,17})\" ]]; then stored=${BASH_REMATCH[1]}
  elif [[ $answer == HTTP/1.?' 200'* || $answer == *'not found'* ]]; then stored=0
  else return 1; fi
}

# ask_counter KEY: sets $number to a counter of the store, which is 8 bytes in base64 with the lowest first; 0 without one.
ask_counter() {
  local digits=ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/ at before bits=0
  ask /evnode.v1.StoreService/GetMetadata "{\"key\":\"$1\"}" || return
  number=0
  [[ $answer =~ \"value\":\ *\"([A-Za-z0-9+/]{8})[A-Za-z0-9+/]{3}=\" ]] || { [[ $answer == *'not found'* ]]; return; }
  for ((at = 0; at < 8; at++)); do
    before=${digits%%"${BASH_REMATCH[1]:at:1}"*}
    bits=$((bits << 6 | ${#before}))
  done
  for ((at = 0; at < 6; at++)); do number=$((number << 8 | bits >> 8 * at & 255)); done
}

# Sets $submitted to the height up to which the node has submitted headers and data to DA.
ask_submitted() {
  ask_counter last-submitted-header-height || return
  submitted=$number
  ask_counter last-submitted-data-height && submitted=$((number < submitted ? number : submitted))
}
