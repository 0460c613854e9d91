# shellcheck shell=sh
# For a script that a node's unit runs as root. It inherits the unit's PATH, which often has a directory of the node's user,
# such as ~/go/bin. Only the directories stay that root owns all the way. Builtins only, because no program is trusted yet.
if [ -O / ]; then
  inherited=$PATH: owned=
  while [ -n "$inherited" ]; do
    entry=${inherited%%:*} inherited=${inherited#*:}
    case $entry in /*) above=$entry ;; *) continue ;; esac
    while [ -n "$above" ] && [ -O "$above" ]; do above=${above%/*}; done
    [ -n "$above" ] || owned=$owned$entry:
  done
  PATH=$owned/usr/sbin:/usr/bin:/sbin:/bin
fi
