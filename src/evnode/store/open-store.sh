#!/bin/sh
# Runs the command that follows the parameters, in which $binary opens the store of $home, with the database settings of $unit.
# With $when set to `outgrown` it runs only if the unit's own start could not open that store.
set -eu
unit=$1 binary=$2 home=$3 when=$4
shift 4
. store-settings.sh
variables= isOutgrown=
read_store_settings
[ "$when" != outgrown ] || [ -n "$isOutgrown" ] || exit 0
[ -z "$variables" ] || with_variables "$@"
exec "$@"
