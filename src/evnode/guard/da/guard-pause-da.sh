# shellcheck shell=bash
# Keeps a producer from submitting to DA for a moment before it stops; it goes on making blocks. Its successor then repeats no header,
# and has had time to read all that was submitted (docs/dev/decisions/0015).
. guard-da.sh
. guard-filter.sh

daPauseMax=60
# The name of a pause's unit, of its directory in /run and of its chains. evha's own pause has another than the guard's.
pauseName=$chain-da

# print_da_pause FAMILY: rules that refuse the connections of the node's user to each `ADDRESS PORT` of $daPlaces; a dropped request would
# be sent when the pause ends. Answers to earlier requests are held back too, or the node would tell its followers of a submission
# that they have no time to read. Behind Docker's NAT only the connection's record still has the address that the node dialled.
print_da_pause() {
  local address port own dialled hasNat=0
  # Such a rule would make a host without NAT begin to track all its connections.
  { read -r hasNat < /proc/sys/net/netfilter/nf_conntrack_count; } 2>/dev/null
  printf '*filter\n:%s - [0:0]\n:%s - [0:0]\n' "$pauseName"-{O,I}
  printf -- '-I %s -j %s\n' OUTPUT "$pauseName-O" INPUT "$pauseName-I"
  while read -r address port; do
    is_of "$1" "$address" || continue
    dialled="-m conntrack --ctproto tcp --ctorigdst $address --ctorigdstport $port"
    echo "-A $pauseName-O -p tcp -d $address --dport $port -m owner --uid-owner $nodeUser $reset"
    ((!hasNat)) || echo "-A $pauseName-O -p tcp $dialled --ctdir ORIGINAL -m owner --uid-owner $nodeUser $reset"
    # The refusal of a request comes in as a reset from DA, so a reset must pass.
    for own in $(list_da_connections "$port"); do
      echo "-A $pauseName-I -p tcp -s $address --sport $port --dport $((16#$own)) ! --tcp-flags RST RST -j DROP"
      ((!hasNat)) || echo "-A $pauseName-I -p tcp $dialled --dport $((16#$own)) ! --tcp-flags RST RST -j DROP"
    done
  done <<< "$daPlaces"
  echo COMMIT
}

# list_da_connections PORT: prints in hex the local port of each open connection of the node's user to that port.
list_da_connections() {
  cat /proc/net/tcp /proc/net/tcp6 2>/dev/null |
    awk -v user="$nodeUser" -v port="$(printf :%04X "$1")" '$4 == "01" && $8 == user && substr($3, length($3) - 4) == port { print substr($2, length($2) - 3) }'
}

# locate URL: prints `ADDRESS PORT` for each of its addresses.
locate() {
  local port
  [[ $1 =~ ^(([a-z0-9]+)://)?([^/]*@)?(\[([0-9a-fA-F:]+)\]|([-_.0-9a-zA-Z]+))(:0*([1-9][0-9]{0,4}))? ]] || return
  case ${BASH_REMATCH[2]} in https) port=443 ;; socks*) port=1080 ;; *) port=80 ;; esac
  timeout 2 getent ahosts -- "${BASH_REMATCH[5]}${BASH_REMATCH[6]}" | awk -v port="${BASH_REMATCH[8]:-$port}" '!seen[$1]++ { print $1, port }'
}

# systemd adds the rules and removes them, so none is left whichever process is killed. The unit ends with the node's process.
# Without the default dependencies it also starts during a shutdown.
# No command has a `;` or a `$`: after a daemon-reload systemd 252 runs them with a backslash before each.
start_da_pause() {
  local family way own removal steps=()
  for family in $families; do
    steps+=("--setenv=$family=$(print_da_pause "$family")" -p "ExecStartPre=/bin/sh -c 'printenv $family | $family$backend-restore -w 5 --noflush'")
    for way in OUTPUT INPUT; do
      own=$pauseName-${way:0:1}
      for removal in "-F $own" "-D $way -j $own" "-X $own"; do steps+=(-p "ExecStopPost=-/bin/sh -c '$family$backend -w 5 $removal'"); done
    done
  done
  systemd-run --quiet --collect --unit="$pauseName" --description="evha keeps $unit from submitting to DA" --setenv=PATH="$PATH" \
    -p DefaultDependencies=no -p RuntimeDirectory="$pauseName" -p RuntimeMaxSec="$daPauseMax" "${steps[@]}" /bin/sh -c "while [ -e /proc/$pid ]"$'\ndo sleep 0.1\ndone'
}

end_da_pause() { [ ! -e "/run/$pauseName" ] || systemctl stop "$pauseName"; }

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
begin_da_pause() { [[ " ${peers[*]}" != *" $raftHost/"* && ${setting[node.max_pending_headers_and_data]:-0} =~ ^(0|[1-9][0-9]{2,17})$ ]] && refuse_da; }
