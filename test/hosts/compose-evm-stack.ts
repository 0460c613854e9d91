// An EVM chain in the shape of ev-toolbox's stack: DA, a sequencer and a full node, each node with its own execution
// client. They know each other by their names in Compose, and only the full node's ports are published.

import { labGenesis } from '../../lab/genesis.ts'
import { runOnHost, until } from '../site/site.ts'
import { stack, standInAs } from './compose-stack.ts'
import { type Hosts, realEvm } from './hosts.ts'

export const fullNode = 'evolve-fullnode-1'
const jwtSecret = '5e'.repeat(32)

/** One image for all services. The stand-in's `evm` is Node.js under that name. */
const image = () => `set -eu
root=$(mktemp -d)
mkdir -p "$root/bin" "$root/usr/bin" "$root/app" "$root/root" "$root/tmp"
cp /bin/busybox "$root/bin/"
for tool in sh sleep mkdir chmod cat ls env id rm touch wget grep sed timeout; do ln -s busybox "$root/bin/$tool"; done
cp /opt/evha/node /usr/bin/flock "$root/usr/bin/"
${realEvm ? 'cp /usr/local/bin/evm' : 'ln "$root/usr/bin/node"'} "$root/usr/bin/evm"
cp -r /opt/evha/dist "$root/app/dist"
echo '{ "type": "module" }' > "$root/app/package.json"
cat > "$root/app/evm.js"
cat > "$root/app/da.js" <<'DA'
import { startDa } from './dist/lab/da/da.js'
await startDa({ host: '0.0.0.0', port: 7980, blockTimeMs: 1000, logFile: '/tmp/da.log', tokenFile: '/tmp/da.token' })
DA
printf '#!/bin/sh\\nexec node /app/dist/lab/execution/main.js "$@"\\n' > "$root/usr/bin/ev-reth"
chmod 755 "$root/usr/bin/ev-reth"
for lib in $(ldd /opt/evha/node /usr/bin/flock | grep -o '/[^ ]*\\.so[^ ]*' | sort -u); do
  mkdir -p "$root\${lib%/*}"
  [ -e "$root$lib" ] || cp -L "$lib" "$root$lib"
done
tar -C "$root" -c . | docker import -c 'ENV HOME=/root' -c 'ENV PATH=/usr/bin:/bin' \\
  -c 'ENV NODE_OPTIONS=--import=/app/evm.js' -c 'WORKDIR /root' - example/evm:main
rm -rf "$root"`

const post = (url: string, body = '{}') =>
  `timeout 5 wget -q -O - --header 'Content-Type: application/json' --post-data '${body}' ${url}`

const askClient = (name: string, method: string, params = '') =>
  post(`http://${name}:8545`, `{"jsonrpc":"2.0","id":1,"method":"${method}","params":[${params}]}`)

const client = (more = '') =>
  `ev-reth node --chain /root/genesis.json --datadir /root/reth --authrpc.addr 0.0.0.0 --authrpc.port 8551 \\
  --authrpc.jwtsecret /root/jwt/jwt.hex --http --http.addr 0.0.0.0 --http.port 8545 --http.api admin,eth,net,web3,txpool \\
  --engine.always-process-payload-attributes-on-canonical-head --disable-discovery ${more}; exit $?`

const fullClient = `until id=$(${askClient('ev-reth', 'admin_nodeInfo')} | grep -o 'enode://[0-9a-f]*'); do sleep 1; done
${client('--trusted-peers $id@ev-reth:30303')}`

const node = (own: string, before: string, more: string) => `set -e
until hash=$(${askClient(own, 'eth_getBlockByNumber', '"0x0",false')} | grep -o '"hash":"0x[0-9a-f]*'); do sleep 1; done
${before}
exec evm start --home=/root/.evm --evm.jwt-secret-file /root/jwt/jwt.hex --evm.genesis-hash "\${hash##*\\"}" \\
  --evm.engine-url http://${own}:8551 --evm.eth-url http://${own}:8545 --evnode.node.block_time 1s \\
  --evnode.rpc.address=0.0.0.0:7331 --evnode.p2p.listen_address=/ip4/0.0.0.0/tcp/7676 \\
  --evnode.da.address http://local-da:7980 --evnode.da.namespace hosts-namespace ${more}`

const signer = '--evnode.node.aggregator=true --evnode.signer.passphrase_file /root/passphrase'
const sequencer = node(
  'ev-reth',
  `[ -e /root/.evm/config ] || evm init --home=/root/.evm --chain_id hosts-chain ${signer}
cat /root/.evm/config/genesis.json > /export/genesis.json`,
  signer,
)

const follower = () =>
  node(
    'ev-reth-fullnode',
    `until info=$(${post(`http://${stack.service}:7331/evnode.v1.P2PService/GetNetInfo`)}); do sleep 1; done
peer=$(echo "$info" | grep -o '"listenAddresses": *\\[[^]]*' | grep -o '/ip4/[^"]*' | grep -v 127.0.0.1)
[ -e /root/.evm/config ] || evm init --home=/root/.evm --chain_id hosts-chain
cat /export/genesis.json > /root/.evm/config/genesis.json`,
    '--evnode.p2p.peers "$peer"',
  )

const service = (script: string, volumes: readonly string[], more = {}) => ({
  image: 'example/evm:main',
  restart: 'always',
  entrypoint: ['/bin/sh', '-c', script.replaceAll('$', () => '$$')],
  environment: { EVHA_STANDIN_ADDRESS: '0.0.0.0', RUST_LOG: 'info' },
  volumes,
  ...more,
})

const [genesis, jwt] = ['./genesis.json:/root/genesis.json:ro', './jwt:/root/jwt:ro']
const project = () => ({
  services: {
    'local-da': service('exec node /app/da.js', []),
    'ev-reth': service(client(), [genesis, jwt, 'reth:/root/reth'], { ulimits: { nofile: 4002 } }),
    [stack.service]: service(sequencer, [
      jwt,
      './passphrase:/root/passphrase:ro',
      'node-data:/root/.evm',
      'export:/export',
    ]),
    'ev-reth-fullnode': service(fullClient, [genesis, jwt, 'full-reth:/root/reth'], { ports: ['8545:8545'] }),
    fullnode: service(follower(), [jwt, 'full-data:/root/.evm', 'export:/export'], { ports: ['7331:7331'] }),
  },
  volumes: Object.fromEntries(
    ['reth', 'node-data', 'full-reth', 'full-data', 'export'].map((name) => [name, {}]),
  ),
})

/** The stack on node-1; the other hosts have only Docker. */
export async function foundEvmStack(hosts: Hosts): Promise<void> {
  await runOnHost(hosts, 'node-1', image(), standInAs('evm', 'evm.js'))
  const files = {
    'genesis.json': JSON.stringify(labGenesis),
    'jwt/jwt.hex': jwtSecret,
    passphrase: stack.passphrase,
    'docker-compose.yml': JSON.stringify(project()),
  }
  for (const [name, text] of Object.entries(files))
    await runOnHost(hosts, 'node-1', `install -D -m 600 /dev/stdin ${stack.folder}/${name}`, text)
  // The sequencer gets a lower address than its client, which would take that address if both were restarted.
  await runOnHost(
    hosts,
    'node-1',
    `cd ${stack.folder} && docker compose up -d ${stack.service} && docker compose up -d`,
  )
  await until('blocks of the container', async () => {
    const { stdout, stderr } = await hosts.on('node-1', `docker logs ${stack.container}`)
    return (stdout + stderr).split('produced block').length > 3 || undefined
  })
}
