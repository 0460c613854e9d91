// The public deployment on node-1, in the shape of ev-toolbox: projects of Docker Compose that share one network.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { labGenesis } from '../../../lab/genesis.ts'
import type { Open } from '../../../src/evnode/rpc/exchange.ts'
import { connectOn } from '../../hosts/connect.ts'
import type { Hosts } from '../../hosts/hosts.ts'
import { runOnHost, until } from '../../site/site.ts'
import { accounts } from './wallets.ts'

export interface Deployment {
  readonly blockMs: number
  readonly hasFullNode: boolean
  /** Further flags of each execution client. */
  readonly clientFlags: string
}

const publicFlags = [
  '--engine.persistence-threshold=0',
  '--engine.memory-block-buffer-target=0',
  '--engine.always-process-payload-attributes-on-canonical-head',
  ...['pending', 'queued'].map((pool) => `--txpool.${pool}-max-count=200000 --txpool.${pool}-max-size=200`),
  '--txpool.max-account-slots=2048',
  '--txpool.max-new-txns=2048',
  '--txpool.additional-validation-tasks=16',
].join(' ')

export const textOf = (name: string): string => readFileSync(join(import.meta.dirname, name), 'utf8')

export const makeImages = (hosts: Hosts, host: string) => runOnHost(hosts, host, 'sh', textOf('images.sh'))

/** Writes a project into a folder of its own, and starts it. */
export async function startProject(
  hosts: Hosts,
  host: string,
  name: string,
  files: Readonly<Record<string, string>>,
): Promise<void> {
  for (const [file, text] of Object.entries(files)) {
    const mode = file.endsWith('.sh') ? 755 : 600
    await runOnHost(hosts, host, `install -D -m ${mode} /dev/stdin /srv/${name}/${file}`, text)
  }
  await runOnHost(hosts, host, `cd /srv/${name} && docker compose up -d`)
}

/** Starts the sequencer and the full node, and waits for the first blocks. */
export async function startChain(hosts: Hosts, daAddress: string, wish: Deployment): Promise<void> {
  const alloc = Object.fromEntries(
    accounts.map(({ address }) => [address, { balance: `0x1${'0'.repeat(20)}` }]),
  )
  const variables = {
    CHAIN_ID: hosts.chain,
    DA_ADDRESS: daAddress,
    BLOCK_TIME: `${wish.blockMs}ms`,
    // By default the node fetches transactions once a second, which leaves faster blocks empty.
    SCRAPE_INTERVAL: `${Math.round(wish.blockMs / 2)}ms`,
  }
  const start = (name: string, own: Readonly<Record<string, string>>) =>
    startProject(hosts, 'node-1', name, {
      'docker-compose.yml': textOf(`files/${name}.yml`).replace(
        '@CLIENT_FLAGS@',
        `${publicFlags} ${wish.clientFlags}`.trim(),
      ),
      '.env': Object.entries(variables)
        .map(([key, value]) => `${key}=${value}\n`)
        .join(''),
      'genesis.json': JSON.stringify({ ...labGenesis, alloc }),
      'start-node.sh': textOf('files/start-node.sh'),
      ...own,
    })
  const logs = (container: string, words: string) =>
    until(`"${words}" in the log of ${container}`, async () => {
      const { code } = await hosts.on('node-1', `sleep 1; docker logs ${container} 2>&1 | grep -q '${words}'`)
      return code === 0 || undefined
    })
  await start('sequencer', { passphrase: 'a passphrase in a file' })
  if (wish.hasFullNode) await start('full-node', { 'start-client.sh': textOf('files/start-client.sh') })
  await logs('sequencer', 'produced block')
  if (wish.hasFullNode) await logs('full-node', 'syncing block')
}

/** A port of a container, published or not. Its address holds until the container starts again. */
export async function openContainer(hosts: Hosts, host: string, name: string, port: number): Promise<Open> {
  const format = '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}'
  const { stdout } = await runOnHost(hosts, host, `docker inspect --format '${format}' ${name}`)
  return connectOn(hosts.dir, host, stdout.trim(), port)
}
