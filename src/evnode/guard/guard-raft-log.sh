# shellcheck shell=bash disable=SC2154,SC2034 # The files of the guard share their variables.
# Reads the member's Raft log, a bolt file with msgpack entries (node.md: Raft log). src/evnode/store/bolt.ts reads the same format.

blockEntry=0 barrierEntry=4

# raft_entries HEIGHT: prints `INDEX TYPE TERM HEIGHT` for each entry, the last one first, down to the first block at or below HEIGHT.
# TERM is msgpack in hex. It exits 1 for a file that is damaged or too long, and 2 if the node wrote meanwhile.
raft_entries() {
  RAFT_LOG=$raftDir/raft-log.db awk -v lowest="$1" '
    function fail() { exit 1 }
    function byte(at,   chunk, od, line, words, count, i, k) {
      chunk = int(at / 4096)
      if (!(chunk in size)) {
        od = sprintf("exec od -An -v -tu1 -w4096 -j %.0f -N 4096 \"$RAFT_LOG\"", chunk * 4096)
        if (++chunks % 64 == 0) { split("", size); split("", bytes) }
        while ((od | getline line) > 0) {
          count = split(line, words)
          for (i = 1; i <= count; i++) bytes[chunk, k++] = words[i]
        }
        close(od)
        size[chunk] = k + 0
      }
      if (at % 4096 >= size[chunk]) fail()
      return bytes[chunk, at % 4096] + 0
    }
    function little(at, count,   value) { while (count-- > 0) value = value * 256 + byte(at + count); return value }
    function big(at, count,   value) { while (count-- > 0) value = value * 256 + byte(at++); return value }
    function hex(at, count,   text) { while (count-- > 0) text = text sprintf("%02x", byte(at++)); return text }
    function newest() {
      if (hex(16, 4) != "edda0ced") fail()
      pageBytes = little(24, 4)
      return hex(pageBytes + 16, 4) == "edda0ced" && little(pageBytes + 64, 8) > little(64, 8) ? pageBytes : 0
    }
    function height(value,   at, kind, found, scale) {
      for (at = value; hex(at, 5) != "a444617461"; at++) if (at > value + 64) fail()
      kind = byte(at + 5)
      at += 6 + (kind == 196 || kind == 217 ? 1 : kind == 197 || kind == 218 ? 2 : kind == 198 || kind == 219 ? 4 : 0)
      if (byte(at) != 8) fail()
      for (scale = 1; byte(++at) >= 128; scale *= 128) found += (byte(at) - 128) * scale
      return found + byte(at) * scale
    }
    function entry(key, value, end,   termBytes, block) {
      if (hex(end - 6, 5) != "a454797065" || ++entries > 20000) fail()
      for (termBytes = 1; hex(end - 11 - termBytes, 5) != "a45465726d"; termBytes++) if (termBytes == 9) fail()
      block = byte(end - 1) == 0 ? height(value) : 0
      printf "%.0f %d %s %.0f\n", big(key, 8), byte(end - 1), hex(end - 6 - termBytes, termBytes), block
      return block > 0 && block <= lowest + 0
    }
    function walk(page, isRoot, depth,   flags, i, element, key, value) {
      flags = little(page + 8, 2)
      if (depth > 12 || (flags != 1 && flags != 2)) fail()
      for (i = little(page + 10, 2) - 1; i >= 0; i--) {
        element = page + 16 + i * 16
        if (flags == 1) {
          if (walk(little(element + 8, 8) * pageBytes, isRoot, depth + 1)) return 1
          continue
        }
        key = element + little(element + 4, 4)
        value = key + little(element + 8, 4)
        if (!isRoot) { if (entry(key, value, value + little(element + 12, 4))) return 1 }
        else if (value - key == 4 && hex(key, 4) == "6c6f6773")
          return walk(little(value, 8) ? little(value, 8) * pageBytes : value + 16, 0, depth + 1)
      }
      return 0
    }
    BEGIN {
      meta = newest()
      transaction = little(meta + 64, 8)
      walk(little(meta + 32, 8) * pageBytes, 1, 0)
      split("", size)
      exit little(newest() + 64, 8) == transaction ? 0 : 2
    }'
}

# Sets $logged to the last block that the log or a snapshot has, 0 without one; also $snapshotted and $lastEntry. It fails as raft_entries does.
read_logged() {
  local entries code=0 file byte height shift
  entries=$(raft_entries 1e18) || code=$?
  lastEntry=${entries%%$'\n'*} logged=${entries##* }
  logged=${logged:-0} snapshotted=0
  for file in "$raftDir"/snapshots/*[0-9]/state.bin; do
    [ -s "$file" ] || continue
    height=0 shift=0
    for byte in $(od -An -tu1 -j 1 -N 9 -- "$file"); do
      height=$((height + ((byte & 127) << shift))) shift=$((shift + 7))
      [ "$byte" -ge 128 ] || break
    done
    [ "$height" -le "$snapshotted" ] || snapshotted=$height
  done
  [ "$snapshotted" -le "$logged" ] || logged=$snapshotted
  return "$code"
}

# index_of HEIGHT ENTRIES
index_of() { awk -v height="$1" -v block="$blockEntry" '$2 == block && $4 == height { print $1; exit }' <<< "$2"; }

# last_of_term TERM ENTRIES: prints `barrier`, the height of a block, or 0 for any other entry.
last_of_term() {
  awk -v term="$1" -v barrier="$barrierEntry" '$3 "" == term "" { print $2 == barrier ? "barrier" : $4; exit }' <<< "$2"
}

# last_committed ENTRIES: prints the highest block of these entries that Raft has certainly committed, or 0. A leader begins a block
# with a barrier, and only after Raft has committed its last block. A later leader's barrier proves nothing.
last_committed() {
  awk -v block="$blockEntry" -v barrier="$barrierEntry" '
    $2 == barrier { hasBarrier["term " $3] = 1 }
    $2 == block { height = ("term " $3) in hasBarrier ? $4 : $4 - 1; exit }
    END { printf "%.0f\n", height }' <<< "$1"
}
