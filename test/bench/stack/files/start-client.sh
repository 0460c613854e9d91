#!/bin/sh
# The entrypoint of the full node's client. It passes its transactions on to the sequencer's client.
set -eu
call='{"jsonrpc":"2.0","id":1,"method":"admin_nodeInfo","params":[]}'
until id=$(timeout 5 wget -q -O - --header 'Content-Type: application/json' --post-data "$call" http://sequencer-client:8545 |
  grep -o 'enode://[0-9a-f]*'); do sleep 1; done
exec ev-reth node --trusted-peers "$id@sequencer-client:30303" "$@"
