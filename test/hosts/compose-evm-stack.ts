// The stack of an EVM chain as in the public compose files, with the node's own `evm`. Its execution client is the
// stand-in's, which needs Node.js in the image.
import { labGenesis } from '../../src/lab/genesis.ts'
import { stack } from './compose-stack.ts'
import { foundClients } from './found-clients.ts'
import { did, type Hosts, until } from './hosts.ts'

const secret = 'f747494bb0fb338a0d71f5f9fe5b5034c17cc988c229b59fd71e005ee692e9bf'

const image = `set -eu
root=$(mktemp -d)
mkdir -p "$root/bin" "$root/usr/bin" "$root/root" "$root/tmp"
cp /bin/busybox "$root/bin/"
for tool in sh sleep mkdir chmod cat ls env id rm touch; do ln -s busybox "$root/bin/$tool"; done
cp /usr/local/bin/evm /usr/local/bin/local-da /usr/bin/flock "$root/usr/bin/"
cp /opt/evha/node "$root/usr/bin/node"
for lib in $(ldd /opt/evha/node /usr/bin/flock | grep -o '/[^ ]*\\.so[^ ]*' | sort -u); do
  mkdir -p "$root\${lib%/*}"
  [ -e "$root$lib" ] || cp -L "$lib" "$root$lib"
done
cat > "$root/usr/bin/entrypoint.sh"
chmod 755 "$root/usr/bin/entrypoint.sh"
tar -C "$root" -c . | docker import -c 'ENV HOME=/root' -c 'ENV PATH=/usr/bin:/bin' -c 'WORKDIR /root' \\
  -c 'ENTRYPOINT ["/usr/bin/entrypoint.sh"]' - example/evm:main
rm -rf "$root"`

const entrypoint = `#!/bin/sh
set -e
sleep 5
home=/root/.evm
mkdir -p "$home"
echo "$PASSPHRASE" > "$home/passphrase.txt"
echo "$JWT_SECRET" > "$home/jwt.hex"
chmod 600 "$home/passphrase.txt" "$home/jwt.hex"
signer="--evnode.node.aggregator=true --evnode.signer.passphrase_file $home/passphrase.txt"
[ -f "$home/config/node_key.json" ] || evm init --home="$home" --chain_id "$CHAIN_ID" $signer
shift
exec evm start --home="$home" --evm.jwt-secret-file "$home/jwt.hex" --evm.genesis-hash "$GENESIS_HASH" \\
  --evm.engine-url http://ev-reth:8551 --evm.eth-url http://ev-reth:8545 --evnode.node.block_time 1s $signer \\
  --evnode.da.address http://local-da:7980 --evnode.da.namespace hosts-namespace "$@"
`

const client = [
  `echo ${secret} > /tmp/jwt.hex`,
  'exec node /opt/evha/dist/lab/execution/main.js node --chain /chain/genesis.json --datadir /data --http --http.addr 172.30.0.10' +
    ' --http.port 8545 --authrpc.addr 172.30.0.10 --authrpc.port 8551 --authrpc.jwtsecret /tmp/jwt.hex',
].join('; ')

const composeText = (chain: string, genesisHash: string) => `services:
  ev-reth:
    image: example/evm:main
    restart: unless-stopped
    entrypoint: /bin/sh
    command: ["-c", ${JSON.stringify(client)}]
    volumes: ["./chain:/chain:ro", "./reth:/data", "/opt/evha:/opt/evha:ro"]
    networks: { evolve: { ipv4_address: 172.30.0.10 } }
  local-da:
    image: example/evm:main
    entrypoint: ["/usr/bin/local-da", "-listen-all"]
    networks: [evolve]
  ${stack.service}:
    image: example/evm:main
    depends_on: [ev-reth, local-da]
    restart: always
    command: start
    ports: ["7331:7331"]
    environment: { CHAIN_ID: ${chain}, PASSPHRASE: secret, JWT_SECRET: ${secret}, GENESIS_HASH: "${genesisHash}" }
    volumes: ["node-data:/root/.evm"]
    networks: [evolve]
volumes: { node-data: {} }
networks:
  evolve: { ipam: { config: [{ subnet: 172.30.0.0/24 }] } }
`

/** The stack on node-1, and a separate execution client on every other host. */
export async function foundEvmStack(hosts: Hosts): Promise<void> {
  await Promise.all(hosts.names.map((host) => did(hosts, host, 'groupadd -f ev-node; mkdir -p /etc/ev-node')))
  const genesisHash = /genesis-hash (\S+)/.exec(await foundClients(hosts))?.[1] ?? ''
  await did(hosts, 'node-1', 'systemctl disable -q --now ev-reth.service; rm -r /etc/ev-node')
  await did(hosts, 'node-1', image, entrypoint)
  const genesis = JSON.stringify(labGenesis)
  await did(
    hosts,
    'node-1',
    `mkdir -p ${stack.folder}/chain && cat > ${stack.folder}/chain/genesis.json`,
    genesis,
  )
  await did(
    hosts,
    'node-1',
    `cat > ${stack.folder}/docker-compose.yml`,
    composeText(hosts.chain, genesisHash),
  )
  await did(hosts, 'node-1', `cd ${stack.folder} && docker compose up -d`)
  await until('blocks of the container', async () => {
    const { stdout, stderr } = await hosts.on('node-1', `docker logs ${stack.container}`)
    return (stdout + stderr).split('produced block').length > 3 || undefined
  })
}
