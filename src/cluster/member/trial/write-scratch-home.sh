#!/bin/sh
# Writes the home of a node on trial. The other arguments are pairs: a file of the member, and the place of its link.
set -eu
scratch=$1 raft=$2 user=$3 config=$4 to=$5 aside=$6 genesis=$7
shift 7
rm -rf "$scratch"
mkdir -p "${to%/*}" "$raft"
cp "$config" "$to"
while [ "$#" -gt 1 ]; do
  if [ -e "$1$aside" ]; then ln -s "$1$aside" "$2"; else ln -s "$1" "$2"; fi
  shift 2
done
# The node takes the last of two equal keys. Any file but a genesis stays a link, and the node names what is wrong with it.
text=$(cat "$genesis" 2>/dev/null) || text=
end='}'
case $text in *'"proposer_address"'*"$end"*)
  rm -f "$genesis"
  printf '%s,"start_time":"2200-01-01T00:00:00Z"}%s\n' "${text%"$end"*}" "${text##*"$end"}" > "$genesis"
  ;;
esac
if [ -n "$user" ]; then chown -R "$user" "$scratch" "$raft"; fi
