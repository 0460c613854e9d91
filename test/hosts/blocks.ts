import { expect } from 'vitest'
import { type Hosts, until } from './hosts.ts'

// Asks on the host itself and without evha, because evha's output is compared with it. It does without `fetch`,
// which compiles WebAssembly in several threads at each start.
const asking = `const { request } = process.getBuiltinModule('node:http')
const { json } = process.getBuiltinModule('node:stream/consumers')
const [from, port] = process.argv.slice(1).map(Number)
const ask = (method, body) => new Promise((resolve) => {
  request('http://127.0.0.1:' + port + '/evnode.v1.StoreService/' + method, {
    method: 'POST', headers: { 'content-type': 'application/json' } }, resolve).end(JSON.stringify(body))
}).then(json)
const state = await ask('GetState', {})
const head = Number(state.state.lastBlockHeight)
const links = []
const timesMs = []
for (let height = from; height <= head && links.length < 400; height += 1) {
  const { block } = await ask('GetBlock', { height: String(height) })
  const { lastHeaderHash = 'none', time } = block.header.header
  links.push(lastHeaderHash)
  timesMs.push(Number(BigInt(time) / 1000000n))
}
console.log(JSON.stringify({ head, links, timesMs }))`

export interface Chain {
  readonly head: number
  /** lastHeaderHash of each block from the requested height on. */
  readonly links: readonly string[]
  /** The time of each of these blocks, in epoch ms. */
  readonly timesMs: readonly number[]
}

/** The blocks of a host from a height on; undefined when it serves none. */
export async function chainOf(hosts: Hosts, host: string, from: number): Promise<Chain | undefined> {
  const ended = await hosts.on(
    host,
    // A host has a fraction of a core. A leader that shares it with this program can miss its lease, and exits.
    `nice -n 19 /opt/evha/node --input-type=module -e "$(cat)" ${from} ${hosts.rpcPort}`,
    asking,
  )
  if (ended.code !== 0) return undefined
  const chain = JSON.parse(ended.stdout) as Chain
  // Otherwise a wrong question would make all chains equal.
  if (new Set(chain.links).size !== chain.links.length) throw new Error(`${host}: its blocks do not link`)
  return chain
}

export async function heightOf(hosts: Hosts, host: string): Promise<number | undefined> {
  const chain = await chainOf(hosts, host, Number.MAX_SAFE_INTEGER)
  return chain?.head
}

/** Waits until a host has two more blocks, and returns its height. */
export async function makesBlocks(hosts: Hosts, host: string): Promise<number> {
  const from = await until(`${host} to serve`, () => heightOf(hosts, host))
  return until(`new blocks of ${host}`, async () => {
    const height = (await heightOf(hosts, host)) ?? 0
    return height > from + 1 ? height : undefined
  })
}

/** The blocks of a node that must be up. The one excuse is a lost lease: such a leader exits, and systemd starts it again. */
async function servedBy(hosts: Hosts, host: string): Promise<Chain> {
  const chain = await chainOf(hosts, host, 1)
  if (chain !== undefined) return chain
  const { stdout } = await hosts.on(host, 'journalctl -q -u ev-node.service --since -30s -o cat')
  if (!stdout.includes('failed to contact quorum of nodes'))
    throw new Error(`${host} serves no blocks:\n${stdout.slice(-700)}`)
  return until(`${host} to serve after its lost lease`, () => chainOf(hosts, host, 1))
}

/** Proves that every host serves the same blocks from the first on. */
export async function oneChain(hosts: Hosts, names: readonly string[]): Promise<void> {
  const chains = await Promise.all(names.map((host) => servedBy(hosts, host)))
  const shortest = Math.min(...chains.map((chain) => chain.links.length))
  expect(shortest).toBeGreaterThan(3)
  const told = chains.map((chain) => chain.links.slice(0, shortest).join('\n'))
  expect(new Set(told).size).toBe(1)
}

/** Waits until a node has seen its present head on DA, and returns its DA-included height. */
export async function includesHead(hosts: Hosts, host: string, timeoutMs: number): Promise<number> {
  const head = (await heightOf(hosts, host)) ?? Number.NaN
  const ask = `curl -s -H 'content-type: application/json' -d '{"key":"d"}' 127.0.0.1:${hosts.rpcPort}/evnode.v1.StoreService/GetMetadata`
  return until(
    `block ${head} included on ${host}`,
    async () => {
      const { value } = JSON.parse((await hosts.on(host, ask)).stdout) as { value: string }
      const height = Buffer.from(value, 'base64').readUInt32LE()
      return height >= head ? height : undefined
    },
    timeoutMs,
  )
}
