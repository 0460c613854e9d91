# shellcheck shell=sh
# Replaces a file so that a reader, also after a crash, finds the old content or the new one.
# The rename itself lasts over a crash only after the caller has synced the directory.
# Both functions fail at their first failing command, also where `set -e` does not hold.

# rename_synced NEW FILE: NEW is a finished file on the file system of FILE.
rename_synced() { sync -- "$1" && mv -fT -- "$1" "$2"; }

# write_atomic FILE LINE
write_atomic() { printf '%s\n' "$2" > "$1.new" && rename_synced "$1.new" "$1"; }
