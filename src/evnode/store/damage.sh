# shellcheck shell=sh
# Looks into a node's files without reading much of them (node.md: Database files, Raft directory). Each `damage_in_` prints the
# damage that it finds.
. node-facts.sh

# `is_blank FILE [OFFSET]`: the file is missing, or has nothing or only zeros there.
is_blank() {
  [ -f "$1" ] || return 0
  case $(od -An -v -tu1 -j "${2:-0}" -N 32 "$1" 2>/dev/null) in *[1-9]*) return 1 ;; esac
}

ends_as_json() { case $(tail -c 64 "$1" | tr -d '\000[:space:]') in *'}') ;; *) return 1 ;; esac; }

# A running node replaces its files, so damage counts only if a second look finds the same.
is_lasting() {
  first=$("$@" 2>/dev/null || :)
  [ -n "$first" ] && sleep 1 && [ "$first" = "$("$@" 2>/dev/null || :)" ]
}

# Prints the tables that a MANIFEST names, and `torn` if it ends within a change. src/evnode/store/table-list.ts reads the same format.
listed_tables() {
  od -An -v -tu1 MANIFEST | awk -v suffix="$table_suffix" '
    function varint(   value, scale) {
      for (scale = 1; byte[at] >= 128; scale *= 128) value += (byte[at++] - 128) * scale
      return value + byte[at++] * scale
    }
    { for (i = 1; i <= NF; i++) byte[bytes++] = $i + 0 }
    END {
      for (at = 8; at < bytes;) {
        end = at + 8 + ((byte[at] * 256 + byte[at + 1]) * 256 + byte[at + 2]) * 256 + byte[at + 3]
        if (end > bytes) { print "torn"; break }
        for (at += 8; at < end;) {
          at++; stop = varint(); stop += at; table = isDeleted = 0
          while (at < stop && at < end) { tag = byte[at++]; value = varint(); if (tag == 8) table = value; if (tag == 16) isDeleted = value }
          if (isDeleted) delete tables[table]; else tables[table] = 1
        }
      }
      for (table in tables) printf "%06d.%s\n", table, suffix
    }' | sort -n
}

has_suffix() { for file in *."$1"; do if [ -s "$file" ]; then return 0; fi; done; return 1; }

# `damage_in_database DIR RUNS`. A crash leaves torn and missing files that the next start mends, so those count only while the node RUNS.
damage_in_database() (
  # A runbook without `db` names no database.
  case $1 in */) exit ;; esac
  cd "$1" || { [ -z "$2" ] || echo gone; exit; }
  # Without its MANIFEST a database deletes every table.
  if is_blank MANIFEST; then if [ -n "$2" ] || has_suffix "$table_suffix"; then echo MANIFEST; fi; exit; fi
  if [ -n "$2" ] && [ -e LOCK ]; then has_suffix "$memtable_suffix" && has_suffix "$log_suffix" || echo logs; fi
  tables= ends=
  case $(head -c 4 MANIFEST) in
    Bdgr)
      tables=$(listed_tables)
      if [ -n "$2" ] && [ -e KEYREGISTRY ] && is_blank KEYREGISTRY 27; then echo KEYREGISTRY; fi
      # Each of its logs begins with a random number.
      for file in *."$memtable_suffix" *."$log_suffix"; do if [ -n "$2" ] && [ -s "$file" ] && is_blank "$file"; then echo "$file"; fi; done
      # A table ends with the length of its checksum. Each costs a read of the disk, so the newest ones must do.
      ends=$(echo "$tables" | tail -n 500 | xargs tail -q -c 4 | od -An -v -tx1 -w4 | grep -v '00 00 00 0[1-9a-f]') ;;
    # The lab's stand-in.
    '{'*) tables=$(grep -o "[0-9]*\.$table_suffix" MANIFEST); ends_as_json MANIFEST || tables=torn ;;
    *) echo MANIFEST ;;
  esac
  [ -z "$ends" ] || echo "$ends"
  for table in $tables; do [ -s "$table" ] || [ "$table$2" = torn ] || echo "$table"; done
)

# `damage_in_bolt FILE`: its first page has the size of a page, the root, and the number of pages (src/evnode/store/bolt.ts).
damage_in_bolt() {
  if is_blank "$1"; then echo "$1"; return; fi
  # shellcheck disable=SC2046 # Each number is a word.
  set -- "$1" $(od -An -v -tu4 -j 16 -N 48 "$1")
  if [ "${2:-}" != 3977042669 ]; then return; fi
  if [ "$#" -lt 13 ] || [ "$(stat -L -c %s "$1")" -lt $(($4 * ${12})) ]; then echo "$1"
  elif is_blank "$1" $(($4 * $6)); then echo "$1 $6"; fi
}

# `damage_in_raft DIR`
damage_in_raft() (
  cd "$1" || { echo gone; exit; }
  damage_in_bolt raft-log.db
  damage_in_bolt raft-stable.db
  # A snapshot is named TERM-INDEX-TIME.
  newest=$(printf '%s\n' snapshots/*[0-9] | sort -t - -k 2,2n | tail -n 1)
  if [ -d "$newest" ] && ! { ends_as_json "$newest/meta.json" && [ -f "$newest/state.bin" ]; }; then echo "$newest"; fi
)
