import { readFileSync, writeFileSync } from 'node:fs'
import { mergeConfig, readConfig } from '../../src/evnode/config/config.ts'
import { peerIdOf } from '../../src/evnode/peer-id.ts'
import { addressOf, type Hosts } from '../hosts/hosts.ts'
import { heightOf } from '../site/blocks.ts'
import { runOnHost, until } from '../site/site.ts'

const home = '/root/full'
const config = `${home}/config/evnode.yaml`

/** A full node of the chain on the host of DA, synced to the head; the runbook names it. Returns its multiaddress. */
export async function layFullNode(hosts: Hosts, daPath = ''): Promise<string> {
  const on = async (host: string, command: string, stdin = '') =>
    (await runOnHost(hosts, host, command, stdin)).stdout
  const sequencer = '/var/lib/ev-node/config'
  await on(
    'da',
    `systemctl stop full-node 2>/dev/null; systemctl reset-failed; rm -rf ${home}
     echo passphrase > /root/passphrase && testapp init --home ${home} --chain_id ${hosts.chain} \\
       --evnode.node.aggregator=true --evnode.signer.passphrase_file /root/passphrase`,
  )
  await on('da', `cat > ${home}/config/genesis.json`, await on('node-1', `cat ${sequencer}/genesis.json`))
  const seed = peerIdOf(await on('node-1', `cat ${sequencer}/node_key.json`))
  const merged = mergeConfig(await on('da', `cat ${config}`), {
    'node.aggregator': false,
    'node.block_time': '1s',
    'da.address': `http://${addressOf('da')}:7980${daPath}`,
    'da.namespace': readConfig(await on('node-1', `cat ${sequencer}/evnode.yaml`)).daNamespace,
    'p2p.listen_address': '/ip4/0.0.0.0/tcp/7676',
    'p2p.peers': `/ip4/${addressOf('node-1')}/tcp/7676/p2p/${seed}`,
  })
  await on('da', `cat > ${config}`, merged.text)
  await on('da', `systemd-run --unit=full-node testapp start --home ${home} --kv-endpoint 127.0.0.1:9191`)
  const own = peerIdOf(await on('da', `cat ${home}/config/node_key.json`))
  const runbook = readFileSync(hosts.runbook, 'utf8')
  const address = `/ip4/${addressOf('da')}/tcp/7676/p2p/${own}`
  writeFileSync(hosts.runbook, `${runbook}p2p: { fullNodes: ["${address}"] }\n`)
  await until('the full node to follow', async () => {
    const head = (await heightOf(hosts, 'node-1')) ?? 0
    const log = await on('da', 'journalctl -u full-node -n 20 --no-pager')
    return log.includes(`height=${head}`) || log.includes(`height=${head + 1}`) ? true : undefined
  })
  return address
}
