# shellcheck shell=bash
# Reads the member's Raft log, a bolt file with msgpack entries (node.md: Raft log). src/evnode/store/bolt.ts reads the same format.

blockEntry=0 barrierEntry=4

# raft_entries HEIGHT [WITH_TIME]: prints `INDEX TYPE TERM HEIGHT` for each entry, the last one first, down to the first block at or below HEIGHT.
# WITH_TIME adds a block's seconds since the epoch. TERM is msgpack in hex.
# It exits 1 for a file that is damaged or too long, and 2 if the node wrote meanwhile.
raft_entries() {
  RAFT_LOG=$raftDir/raft-log.db awk -v lowest="$1" -v withTime="${2:-}" '
    function fail() { exit 1 }
    function byte(at,   chunk, od, line, digits) {
      chunk = int(at / 4096)
      if (!(chunk in bytes)) {
        od = sprintf("dd if=\"$RAFT_LOG\" bs=4096 skip=%.0f count=1 status=none | od -An -v -tu1 -w4096", chunk)
        if (++chunks % 64 == 0) split("", bytes)
        od | getline line
        close(od)
        bytes[chunk] = line
      }
      if ((digits = substr(bytes[chunk], at % 4096 * 4 + 1, 4)) == "") fail()
      return digits + 0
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
      for (scale = 1; byte(++at) >= 128; scale *= 128) { if (scale > 1e14) fail(); found += (byte(at) - 128) * scale }
      afterHeight = at + 1
      return found + byte(at) * scale
    }
    function seconds(at,   tag, found, scale) {
      while ((tag = byte(at++)) == 16 || tag == 24) while (byte(at++) >= 128) continue
      if (tag == 34 && byte(at) == 32) { tag = byte(at + 33); at += 34 }
      if (tag != 40) return 0
      for (scale = 1; byte(at) >= 128 && scale < 1e18; scale *= 128) found += (byte(at++) - 128) * scale
      return int((found + byte(at) * scale) / 1e9)
    }
    function entry(key, value, end,   termBytes, block) {
      if (hex(end - 6, 5) != "a454797065" || ++entries > 20000) fail()
      for (termBytes = 1; hex(end - 11 - termBytes, 5) != "a45465726d"; termBytes++) if (termBytes == 9) fail()
      block = byte(end - 1) == 0 ? height(value) : 0
      printf "%.0f %d %s %.0f", big(key, 8), byte(end - 1), hex(end - 6 - termBytes, termBytes), block
      if (withTime && block) printf " %.0f", seconds(afterHeight)
      print ""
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
      split("", bytes)
      exit little(newest() + 64, 8) == transaction ? 0 : 2
    }'
}

# summarize ENTRIES, which end with the last block. Sets $logged, $loggedTime, $lastEntry and $blockEntryName; of the last term $lastTerm, $barriers,
# $hasSigned and $termIndex, its first entry. $committed is the last block that Raft has certainly committed: a leader begins a block
# with a barrier, and only after Raft has committed its last block. A later leader's barrier proves nothing.
summarize() {
  local index type term height time barrierTerm=''
  lastEntry=${1%%$'\n'*} lastTerm='' blockEntryName='' logged=0 loggedTime=0 committed=0 barriers=0 hasSigned=0 termIndex=0
  while read -r index type term height time && [ -n "$height" ]; do
    if [ "$term" = "${lastTerm:=$term}" ]; then
      termIndex=$index barriers=$((barriers + (type == barrierEntry))) hasSigned=$((type == blockEntry))
    fi
    ((type != barrierEntry)) || barrierTerm=$term
    ((type == blockEntry)) || continue
    logged=$height committed=$((height - 1)) blockEntryName="$index $term" loggedTime=${time:-0}
    [ "$barrierTerm" != "$term" ] || committed=$height
  done <<< "$1"
}

# The same for the member's log, where a snapshot counts too; also sets $snapshotted. It fails as raft_entries does.
read_logged() {
  local entries code=0 file byte height shift
  entries=$(raft_entries 1e18 with-time) || code=$?
  summarize "$entries"
  snapshotted=0
  for file in "$raftDir"/snapshots/*[0-9]/state.bin; do
    [ -s "$file" ] || continue
    height=0 shift=0
    for byte in $(od -An -tu1 -j 1 -N 9 -- "$file"); do
      height=$((height + ((byte & 127) << shift))) shift=$((shift + 7))
      [ "$byte" -ge 128 ] || break
    done
    [ "$height" -le "$snapshotted" ] || snapshotted=$height
  done
  [ "$snapshotted" -lt "$logged" ] || logged=$snapshotted committed=$snapshotted
  return "$code"
}

# last_executed TERM ENTRIES: prints the last block that the leader of that term may have executed; nothing if the entries do not tell.
# A leader executes a block after Raft has committed two barriers, so no later leader removes those.
last_executed() {
  awk -v term="$1" -v block="$blockEntry" -v barrier="$barrierEntry" '
    $3 "" == term "" { isSeen = 1; barriers += $2 == barrier }
    isSeen && $2 == block { printf "%.0f\n", $4 + (barriers > 1); exit }' <<< "$2"
}

# count_unfinished TERM: reads the lines of raft_entries, and prints how many leaders before that term have ended inside a block.
# One barrier without any block is a leader that its guard has held.
count_unfinished() {
  awk -v own="$1" -v block="$blockEntry" -v barrier="$barrierEntry" '
    $3 "" == own "" || $3 in hasBlock { next }
    $2 == block { hasBlock[$3] }
    $2 == barrier { barriers[$3]++ }
    END { for (term in barriers) count += barriers[term] > 1 || term in hasBlock; print count + 0 }'
}
