# Prints the TCP sockets on which the node of a unit listens, and who is connected to them, in the hex of /proc/net/tcp:
#   listen SOCKET | talker SOCKET ADDRESS | container | published PORT/tcp -> ADDRESS:PORT
# A unit that does not run prints nothing.
unit=$1 binary=$2
pid=$(systemctl show "$unit" --property=MainPID | sed -n 's/^MainPID=//p')
[ "${pid:-0}" != 0 ] || exit 0

# The node in a container is Docker's child, not the unit's. Its launcher knows the container's name.
if [ "$(head -c 64 -- "$binary" 2>/dev/null | tr -d '\0' | sed -n 2p)" = '# evha: a node in a container' ]; then
  here=$(dirname -- "$(readlink -f -- "$binary")") container=
  if [ -e "$here/held" ]; then
    { read -r project; read -r service; } < "$here/held"
    container=$(docker ps --quiet --filter "label=com.docker.compose.project=$project" \
      --filter "label=com.docker.compose.service=$service" | head -n 1)
  fi
  [ -n "$container" ] || container=$(basename -- "$here")-member
  pid=$(docker inspect --format '{{.State.Pid}}' "$container")
  [ "$pid" != 0 ] || exit 0
  if [ "$(readlink "/proc/$pid/ns/net")" != "$(readlink /proc/self/ns/net)" ]; then
    echo container
    docker port "$container" | sed 's/^/published /'
  fi
fi

# Without the right to see its files, the node would seem to listen nowhere.
ls "/proc/$pid/fd" >/dev/null
family=$(cat /proc/[0-9]*/stat 2>/dev/null | awk -v first="$pid" '
  { one = $1; sub(/.*\) /, ""); parent[one] = $2 }
  END { for (one in parent) { up = one; for (n = 0; n < 16 && up != first && (up in parent); n++) up = parent[up]; if (up == first) print one } }')
inodes=$(for one in $family; do ls -l "/proc/$one/fd" 2>/dev/null || :; done | sed -n 's/.*socket:\[\([0-9]*\)\]$/\1/p')

# A closed connection stays for a minute at the end that closed it, so a client on this host counts by its own row.
{ printf '%s\n' "$inodes"; cat "/proc/$pid/net/tcp" "/proc/$pid/net/tcp6" 2>/dev/null || :; } | awk '
  function bare(socket) { sub(/^0000000000000000FFFF0000/, "", socket); return socket }
  NF == 1 { own[$1]; next }
  $4 == "0A" { if ($10 in own) { listens[bare($2)]; print "listen " bare($2) }; next }
  NF > 9 && $1 != "sl" { near[++rows] = bare($2); far[rows] = bare($3); state[rows] = $4 }
  function tell(socket, from, isHere,    at, by, key) {
    split(socket, at, ":"); split(from, by, ":")
    if (!(socket in listens)) {
      if (!isHere && at[1] != by[1] && at[1] !~ /^......7F$/) return
      socket = "00000000:" at[2]
      if (!(socket in listens)) socket = "000000000000000000000000" socket
      if (!(socket in listens)) return
    }
    key = socket " " by[1]
    if (!(key in told) && ++count[socket] <= 200) { told[key]; print "talker " key }
  }
  END { for (row = 1; row <= rows; row++) { tell(near[row], far[row], 1); if (state[row] == "06") tell(far[row], near[row], 0) } }'
