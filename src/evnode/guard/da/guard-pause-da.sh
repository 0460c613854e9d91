# shellcheck shell=bash
# Keeps a producer from submitting to DA for a moment before it stops; it goes on making blocks. Its successor then repeats no header,
# and has had time to read all that was submitted (docs/dev/decisions/0015).
. guard-da-route.sh
. guard-iptables.sh

daPauseMax=60
# The name of a pause's unit, of its directory in /run and of its chains. evha's own pause has another than the guard's.
pauseName=$chain-da

# print_da_pause FAMILY: rules that refuse the connections of the node's user to each `ADDRESS PORT` of $daPlaces; a dropped request would
# be sent when the pause ends. Answers to earlier requests are held back too, or the node would tell its followers of a submission
# that they have no time to read. Behind Docker's NAT only the connection's record still has the address that the node dialled.
print_da_pause() {
  local address port hasNat=0
  # Such a rule would make a host without NAT begin to track all its connections.
  { read -r hasNat < /proc/sys/net/netfilter/nf_conntrack_count; } 2>/dev/null
  printf '*filter\n:%s - [0:0]\n:%s - [0:0]\n' "$pauseName"-{O,I}
  printf -- '-I %s -j %s\n' OUTPUT "$pauseName-O" INPUT "$pauseName-I"
  while read -r address port; do
    if [ "$address" = any ]; then refuse_port "$port"
    elif is_of "$1" "$address"; then refuse_to "$address" "$port" && hold_answers "$address" "$port"; fi
  done <<< "$daPlaces"
  echo COMMIT
}

# A name may have had another address when the node dialled, and may get a third one. A KMS may have the same port,
# so it needs its answers, and a new connection.
refuse_port() {
  local own
  for own in $(list_da_connections "$1"); do refuse_to '' "$1" "--sport $((16#$own))"; done
  [ "${setting[signer.signer_type]:-}" = kms ] || { refuse_to '' "$1" --syn && hold_answers '' "$1"; }
}

dialled() { echo "-m conntrack --ctproto tcp ${1:+--ctorigdst $1} --ctorigdstport $2"; }

# refuse_to ADDRESS PORT [MATCH]
refuse_to() {
  echo "-A $pauseName-O -p tcp ${1:+-d $1} --dport $2 ${3:-} -m owner --uid-owner $nodeUser $reset"
  ((!hasNat)) || echo "-A $pauseName-O -p tcp ${3:-} $(dialled "$1" "$2") --ctdir ORIGINAL -m owner --uid-owner $nodeUser $reset"
}

# hold_answers ADDRESS PORT. The refusal of a request comes in as a reset from DA, so a reset must pass.
hold_answers() {
  local own
  for own in $(list_da_connections "$2"); do
    echo "-A $pauseName-I -p tcp ${1:+-s $1} --sport $2 --dport $((16#$own)) ! --tcp-flags RST RST -j DROP"
    ((!hasNat)) || echo "-A $pauseName-I -p tcp --dport $((16#$own)) ! --tcp-flags RST RST $(dialled "$1" "$2") -j DROP"
  done
}

# list_da_connections PORT: prints in hex the local port of each open connection of the node to that port.
# Its user may be root, so only the processes of its control group count.
list_da_connections() {
  local sockets
  # shellcheck disable=SC2010,SC2046 # BusyBox has no other way to read many links, and these paths have no spaces.
  sockets=$(ls -l $(grep -lxF -- "$(tail -n 1 "/proc/$nodePid/cgroup")" /proc/[0-9]*/cgroup | sed 's/cgroup$/fd/') | grep -o 'socket:.*')
  awk -v user="$nodeUser" -v port="$(printf :%04X "$1")" '/^socket:/ { isOwn[$1]; next }
    $4 == "01" && $8 == user && substr($3, length($3) - 4) == port && ("socket:[" $10 "]") in isOwn { print substr($2, length($2) - 3) }' - <(cat /proc/net/tcp /proc/net/tcp6) <<< "$sockets"
} 2>/dev/null

# locate URL: prints `ADDRESS PORT` for each of its addresses. With $followsNames, a name also has the address `any`.
locate() {
  local port name
  [[ $1 =~ ^(([a-z0-9]+)://)?([^/]*@)?(\[([0-9a-fA-F:]+)\]|([-_.0-9a-zA-Z]+))(:0*([1-9][0-9]{0,4}))? ]] || return
  case ${BASH_REMATCH[2]} in https) port=443 ;; socks*) port=1080 ;; *) port=80 ;; esac
  name=${BASH_REMATCH[6]} port=${BASH_REMATCH[8]:-$port}
  timeout 2 getent ahosts -- "${BASH_REMATCH[5]}$name" | awk -v port="$port" '!seen[$1]++ { print $1, port }'
  [[ -z ${followsNames:-} || $name != *[a-zA-Z]* || $name == localhost ]] || echo "any $port"
}

# print_da_removal FAMILY: a script that tries until iptables shows none of the pause's rules.
print_da_removal() {
  local way run="$1$backend -w 5"
  printf '%s\n' 'while :' 'do'
  for way in OUTPUT INPUT; do printf '%s\n' "$run "{"-F ","-D $way -j ","-X "}"$pauseName-${way:0:1}"; done
  printf '%s\n' "$run -S > /run/$pauseName/left && ! grep -q $pauseName-[OI] /run/$pauseName/left && break" 'sleep 1' 'done'
}

# systemd adds the rules and removes them, so none is left whichever process is killed. The unit ends with the node's process.
# Without the default dependencies it also starts during a shutdown. Should iptables never work again, the kernel skips the rules after
# their time; that needs xt_time. No command has a `;` or a `$`: after a daemon-reload systemd 252 runs them with a backslash before each.
start_da_pause() {
  local family way endsAt removal='' steps=()
  endsAt=$(date -u -d "@$(($(date +%s) + daPauseMax + 2))" +%FT%T)
  for family in $families; do
    # A start that fails waits for the removal, which would never end without iptables.
    "$family$backend" -w 5 -S OUTPUT > /dev/null || return
    steps+=("--setenv=$family=$(print_da_pause "$family")" -p "ExecStartPre=/bin/sh -c 'printenv $family | $family$backend-restore -w 5 --noflush'")
    for way in O I; do steps+=(-p "ExecStartPre=-/bin/sh -c '$family$backend -w 5 -I $pauseName-$way -m time --datestart $endsAt -j RETURN'"); done
    removal+=$(print_da_removal "$family")$'\n'
  done
  systemd-run --quiet --collect --unit="$pauseName" --description="evha keeps $unit from submitting to DA" --setenv=PATH="$PATH" \
    -p DefaultDependencies=no -p RuntimeDirectory="$pauseName" -p RuntimeMaxSec="$daPauseMax" -p TimeoutStopSec=600 "${steps[@]}" \
    --setenv=removal="$removal" -p "ExecStopPost=/bin/sh -c 'printenv removal | sh'" /bin/sh -c "while [ -e /proc/$pid ]"$'\ndo sleep 0.1\ndone'
}

end_da_pause() { [ ! -e "/run/$pauseName" ] || timeout 5 systemctl stop "$pauseName"; }

# curl exits 7 when its connection is refused.
is_refused_by_da() {
  daWait=3 da_options | as_user_of "$nodePid" curl -q -s -o /dev/null -K -
  (($? == 7))
}

# It fails where the rules would miss the node. The node's proxy is refused only if DA is reached through it,
# because the way to a KMS may lead there too.
refuse_da() {
  local nodeUser url daPlaces=''
  # A single sequencer runs in its operator's own container, which has a network of its own.
  [[ $nodePid == "$pid" || ${setting[raft.enable]:-} == true ]] && [ "/proc/$nodePid/ns/net" -ef /proc/self/ns/net ] && read_da_route || return
  nodeUser=$(awk '/^Uid:/ { print $3 }' "/proc/$nodePid/status") || return
  for url in "$daUrl" ${daProxy:+"$daProxy"}; do
    daPlaces+=$(locate "$url")$'\n'
    end_da_pause
    if start_da_pause && is_refused_by_da; then return 0; fi
  done
  end_da_pause
  return 1
}

# It also fails where a pause would hit another member too, or would stop the blocks.
begin_da_pause() { [[ " ${peers[*]}" != *" $raftHost/"* && ${setting[node.max_pending_headers_and_data]:-0} =~ ^(0|[1-9][0-9]{2,17})$ ]] && followsNames=1 on_submit_route refuse_da; }
