#!/bin/sh
# The entrypoint of both nodes. It turns the environment into flags; a node with a passphrase is the sequencer.
set -eu
home=/root/.evm

post() { timeout 5 wget -q -O - --header 'Content-Type: application/json' --post-data "$2" "$1"; }

# Public images wait like this, so each start of the old container takes that much longer.
sleep 5
first='{"jsonrpc":"2.0","id":1,"method":"eth_getBlockByNumber","params":["0x0",false]}'
until hash=$(post "http://$CLIENT:8545" "$first" | grep -o '"hash":"0x[0-9a-f]*'); do sleep 1; done

if [ -n "${PASSPHRASE_FILE:-}" ]; then
  set -- --evnode.node.aggregator=true --evnode.signer.passphrase_file "$PASSPHRASE_FILE" \
    --evnode.node.scrape_interval "$SCRAPE_INTERVAL" "$@"
  [ -e "$home/config/node_key.json" ] || evm init --home="$home" --chain_id "$CHAIN_ID" "$1" "$2" "$3"
  cp "$home/config/genesis.json" /export/
else
  until info=$(post http://sequencer:7331/evnode.v1.P2PService/GetNetInfo '{}'); do sleep 1; done
  peer=$(echo "$info" | grep -o '"listenAddresses": *\[[^]]*' | grep -o '/ip4/[^"]*' | grep -v 127.0.0.1 | head -n 1)
  set -- --evnode.p2p.peers "$peer" "$@"
  [ -e "$home/config/node_key.json" ] || evm init --home="$home" --chain_id "$CHAIN_ID"
  cp /export/genesis.json "$home/config/"
fi

exec evm start --home="$home" --evnode.node.block_time "$BLOCK_TIME" \
  --evm.eth-url "http://$CLIENT:8545" --evm.engine-url "http://$CLIENT:8551" \
  --evm.jwt-secret-file /root/jwt/jwt.hex --evm.genesis-hash "${hash##*\"}" \
  --evnode.da.address "$DA_ADDRESS" --evnode.da.namespace "$CHAIN_ID-headers" --evnode.da.data_namespace "$CHAIN_ID-data" "$@"
