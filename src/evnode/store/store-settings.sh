# shellcheck shell=sh
# The node's `rollback` reads evnode.yaml, but takes no flag for its database. So it gets the unit's settings as variables,
# which a build without such a setting ignores (node.md: Database settings).
# shellcheck disable=SC2034,SC2154 # The including script sets $unit, $binary and $home, and reads $isOutgrown.
. print-config.sh
. unit-values.sh

# Sets $variables to lines `NAME=VALUE` with which $binary opens the store of $home as $unit would.
# Sets $isOutgrown if a killed node has left a larger memtable than those settings allow. The variables then make room for it.
read_store_settings() {
  variables= isOutgrown=
  given=$(unit_values "$unit") || :
  prefix=$(readlink -f -- "$binary") || prefix=$binary
  prefix=${prefix##*/}_DB_
  if last_value "$given" db_compactors; then add_variable COMPACTORS "$value"; fi
  if last_value "$given" db_value_threshold; then add_variable VALUE_THRESHOLD "$value"; fi
  # An empty variable would not override the file.
  if last_value "$given" db_badger_options; then add_variable BADGER_OPTIONS "${value:-;}"; fi
  read_memtable
  [ "$memtable" -gt 0 ] || last_value "$given" db_path || return 0
  inFile=$(print_config | config_values)
  # Some older builds refuse this variable, so it is set only where the file would lead to another store.
  if last_value "$given" db_path && [ "$value" = data ] && last_value "$inFile" db_path && [ "$value" != data ]; then add_variable PATH data; fi
  last_value "$inFile$newline$given" db_badger_options || :
  allowed=$(printf '%s\n' "$value" | tr ';A-Z' '\na-z' | tr -d ' \t_' | sed -n 's/^memtablesize=//p' | tail -n 1)
  allowed=$(printf %d "${allowed:-67108864}" 2>/dev/null) || return 0
  [ "$memtable" -gt "$allowed" ] || return 0
  isOutgrown=yes
  add_variable BADGER_OPTIONS "$value;memtablesize=$memtable"
}

add_variable() { variables=$variables$prefix$1=$2$newline; }

# Sets $memtable to the largest size that the store's logs were made for, which is half of theirs.
# A closed store has no log. The test application's second database takes no settings.
read_memtable() {
  memtable=0
  for log in "$home"/data/*/*.mem; do
    case $log in */executor/*.mem) continue ;; esac
    [ -f "$log" ] && size=$(stat -c %s -- "$log") || continue
    [ "$((size / 2))" -le "$memtable" ] || memtable=$((size / 2))
  done
}

# with_variables COMMAND...: runs it with $variables, in place of this shell. A program's name may be none for `export`.
with_variables() {
  IFS=$newline
  set -f
  # shellcheck disable=SC2086 # Each line is a word.
  exec env $variables "$@"
}
