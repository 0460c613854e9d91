#!/bin/sh
# Prints the files in the data directory of a running ev-reth that its next start could not use (node.md: ev-reth).
set -eu
dir=$1
. damage.sh

# A segment of static files is its data, their offsets of 8 bytes each after one byte, and its settings. Change sets have a fourth file.
damage_in_segments() {
  find . -maxdepth 1 -name 'static_file_*' ! -name '*.tmp' -printf '%s %b %f\n' | awk '
    { name = $3; sub(/[.].*/, "", name); names[name]; size[$3] = $1 }
    $1 > 0 && $2 == 0 { print $3 }
    /change-sets/ && !/[.]csoff$/ { needed[name ".csoff"] }
    END {
      for (name in needed) if (!(name in size)) print name
      for (name in names) if (!(name in size) || size[name ".off"] % 8 != 1 || size[name ".conf"] < 60) print name
    }'
  # Each costs a read of the disk, so the newest ones must do.
  # shellcheck disable=SC2012 # reth chooses these names.
  ls -t static_file_*.off | head -n 12 | while read -r offsets; do
    name=${offsets%.off}
    if is_blank "$offsets" || is_blank "$name.conf"; then echo "$name"
    elif [ "$(stat -c %s "$offsets")" -gt 8 ] && [ "$(tail -c 8 "$offsets" | od -An -tu8)" -gt "$(stat -c %s "$name")" ]; then echo "$name"; fi
  done
}

damage_in_client() (
  cd "$dir" || exit
  if is_blank db/mdbx.dat; then echo db/mdbx.dat; fi
  if [ -d rocksdb ] && { [ -n "$(tail -c 1 rocksdb/CURRENT)" ] || is_blank "rocksdb/$(cat rocksdb/CURRENT)"; }; then echo rocksdb/CURRENT; fi
  # Root opens any file.
  find db static_files rocksdb -type f ! -user 0 ! -perm -400 ! -name 'LOG*' ! -name 'OPTIONS*' || :
  cd static_files && damage_in_segments | sort -u | sed 's,^,static_files/,'
)

if [ -d "$dir/static_files" ] && is_lasting damage_in_client; then echo "$first" | head -n 3; fi
