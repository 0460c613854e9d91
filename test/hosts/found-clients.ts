import { randomBytes } from 'node:crypto'
import { peerFlags } from '../../lab/execution/command-line.ts'
import { labGenesis } from '../../lab/genesis.ts'
import { runOnHost, until } from '../site/site.ts'
import { ethUrlOf, type Hosts } from './hosts.ts'

const genesisFile = '/etc/ev-reth/genesis.json'
const jwtSecretFile = '/etc/ev-node/jwt.hex'
const dataDir = '/var/lib/ev-reth'

/**
 * Starts an execution client on every host, as a service with its own secret. Returns the flags with which node-1's
 * node uses it.
 */
export async function foundClients(hosts: Hosts): Promise<string> {
  await Promise.all(hosts.names.map((host) => installClient(hosts, host)))
  const [genesisHash] = await Promise.all(hosts.names.map((host) => genesisHashOn(hosts, host)))
  return ` \\
  --evm.eth-url ${ethUrlOf('node-1')} --evm.jwt-secret-file ${jwtSecretFile} \\
  --evm.genesis-hash ${genesisHash} --evm.fee-recipient 0x00000000000000000000000000000000000000fe`
}

const unitText = (host: string) => `[Unit]
Description=execution client
After=network-online.target

[Service]
ExecStart=/usr/local/bin/ev-reth node --chain ${genesisFile} --datadir ${dataDir} \\
  --http --http.addr ${new URL(ethUrlOf(host)).hostname} --http.port 8545 \\
  ${peerFlags(new URL(ethUrlOf(host)).hostname, 30303)} --ipcpath /run/reth.ipc \\
  --authrpc.addr 127.0.0.1 --authrpc.port 8551 --authrpc.jwtsecret ${jwtSecretFile} \\
  --engine.always-process-payload-attributes-on-canonical-head
Restart=on-failure
RestartSec=1s

[Install]
WantedBy=multi-user.target
`

async function installClient(hosts: Hosts, host: string): Promise<void> {
  const secret = `${randomBytes(32).toString('hex')}\n`
  await runOnHost(hosts, host, `install -o root -g ev-node -m 640 /dev/stdin ${jwtSecretFile}`, secret)
  await runOnHost(hosts, host, `install -D -m 644 /dev/stdin ${genesisFile}`, JSON.stringify(labGenesis))
  const unit = '/etc/systemd/system/ev-reth.service'
  await runOnHost(hosts, host, `install -d ${dataDir} && cat > ${unit}`, unitText(host))
  await runOnHost(hosts, host, 'systemctl daemon-reload && systemctl enable -q --now ev-reth.service')
}

const asking = `const answer = await fetch(process.argv[1], {
  method: 'POST', headers: { 'content-type': 'application/json' },
  body: JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'eth_getBlockByNumber', params: ['0x0', false] }) })
console.log((await answer.json()).result.hash)`

/** Resolves when the client answers. */
function genesisHashOn(hosts: Hosts, host: string): Promise<string> {
  return until(`the execution client of ${host}`, async () => {
    const asked = `/opt/evha/node --input-type=module -e "$(cat)" ${ethUrlOf(host)}`
    const { code, stdout } = await hosts.on(host, asked, asking)
    return code === 0 ? stdout.trim() : undefined
  })
}
