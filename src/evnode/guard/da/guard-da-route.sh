# shellcheck shell=bash
# The node's own route to DA, as options for curl, so that no token is in any command line.
. guard-untrusted.sh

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
