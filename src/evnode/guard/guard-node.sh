# shellcheck shell=bash disable=SC2154,SC2034 # The files of the guard share their variables.
# What the guard asks the member's process, and what it tells its Raft port.

# ask PATH [BODY]: sets $answer. It returns 1 for a closed port, and 2 for no answer. Builtins only, because it runs several times a second.
ask() {
  local method=GET body=${2:-} code=0
  [ -z "$body" ] || method=POST
  answer=
  { exec 3<> "/dev/tcp/$rpcHost/$rpcPort"; } 2>/dev/null || return 1
  printf '%s %s HTTP/1.0\r\nContent-Type: application/json\r\nContent-Length: %s\r\n\r\n%s' "$method" "$1" "${#body}" "$body" >&3 2>/dev/null
  # The state of the test application follows the height, and grows without end.
  read -r -d '' -n 700 -t 2 answer <&3 2>/dev/null || code=$?
  exec 3>&-
  [ -n "$answer" ] || return $((code > 128 ? 2 : 1))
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

# Sets $stored to the height of the store.
ask_height() {
  ask /evnode.v1.StoreService/GetState '{}' || return 1
  if [[ $answer =~ \"lastBlockHeight\":\ *\"([1-9][0-9]{0,17})\" ]]; then stored=${BASH_REMATCH[1]}
  elif [[ $answer == HTTP/1.?' 200'* || $answer == *'not found'* ]]; then stored=0
  else return 1; fi
}

# Prints the height up to which the node has submitted headers and data to DA.
submitted_height() {
  local kind
  for kind in header data; do
    ask /evnode.v1.StoreService/GetMetadata "{\"key\":\"last-submitted-$kind-height\"}"
    if [[ $answer =~ \"value\":\ *\"([A-Za-z0-9+/]{11}=)\" ]]; then base64 -d <<< "${BASH_REMATCH[1]}" | od -An -tu8; else echo 0; fi
  done | sort -n | head -n 1
}

# setting SECTION KEY: the value in the flags of the process $pid, or else in evnode.yaml.
setting() {
  tr '\0' '\n' < "/proc/$pid/cmdline" | awk -v section="$1" -v key="$2" -v config="$home/config/evnode.yaml" '
    FILENAME == config {
      gsub(/["\047\r]/, "")
      if (/^[a-z]/) within = $1 == section ":"
      else if (within && $1 == key ":" && found == "") found = $2
      next
    }
    isNext && !/^-/ { found = $0 }
    { isNext = 0 }
    sub("^--(evnode|rollkit)[.]" section "[.]" key, "") { isNext = $0 == ""; if (isNext) found = "true"; else if (sub(/^=/, "")) found = $0 }
    END { print found }' - "$home/config/evnode.yaml"
}

# Whole seconds of a duration of Go, rounded up.
seconds_of() {
  awk -v text="$1" 'BEGIN {
    for (; match(text, /^[0-9.]+[a-z]+/); text = substr(text, RLENGTH + 1)) {
      part = substr(text, 1, RLENGTH)
      sum += (part + 0) * (part ~ /h$/ ? 3600 : part ~ /m$/ ? 60 : part ~ /[0-9.]s$/ ? 1 : part ~ /ms$/ ? 0.001 : 0)
    }
    printf "%d\n", sum + 0.999
  }'
}

# append_entries TERM COMMIT: sends a request without entries, and sets $term to the member's term (node.md: Raft wire).
# A request of term 00 changes nothing. With the member's own term it follows the guard, and applies its log up to the index COMMIT.
append_entries() {
  local name='\xaaevha-guard' numbers said
  numbers=$(printf 'cf%016x %s' "$2" "$1" | sed 's/[0-9a-f][0-9a-f]/\\x&/g')
  { exec 3<> "/dev/tcp/$raftHost/$raftPort"; } 2>/dev/null || return 1
  printf '%b' "\x00\x86\xa4Addr$name\xa2ID$name\xa6Leader$name\xb1LeaderCommitIndex${numbers% *}\xafProtocolVersion\x03\xa4Term${numbers#* }" >&3
  said=$(timeout 20 dd bs=1024 count=1 status=none <&3 | od -An -v -tx1 | tr -d ' \n')
  exec 3>&-
  [[ $said =~ a45465726d([0-7].|cc..|cd....|ce.{8}|cf.{16})$ ]] && term=${BASH_REMATCH[1]}
}
