# shellcheck shell=sh
# Prints the TCP sockets on which the process $pid and its children listen, and who is connected, in the hex of /proc/net/tcp:
#   listen SOCKET | talker SOCKET ADDRESS
: "${pid:?}"

# Without the right to see its files, the process would seem to listen nowhere.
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
