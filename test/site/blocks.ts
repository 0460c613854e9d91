// What the nodes themselves say about their chain.
import { counterKeys } from '../../src/evnode/rpc/rpc.ts'
import { type Sources, until } from './site.ts'

/** Undefined when the host serves no blocks. */
export async function heightOf(site: Sources, host: string): Promise<number | undefined> {
  const state = await site.rpcOf(host).state()
  return state.kind === 'ok' ? state.value.lastBlockHeight : undefined
}

/** The DA-included height; undefined when the host does not answer. */
export async function includedOf(site: Sources, host: string): Promise<number | undefined> {
  const answer = await site.rpcOf(host).counter(counterKeys.included)
  if (answer.kind === 'missing') return 0
  return answer.kind === 'ok' ? answer.value : undefined
}

/** Waits until one of these hosts serves blocks, and returns the highest. */
export const headOf = (site: Sources, hosts = site.names): Promise<number> =>
  until(`${hosts.join(' or ')} to serve blocks`, async () => {
    const heights = await Promise.all(hosts.map(async (host) => (await heightOf(site, host)) ?? 0))
    return Math.max(...heights) || undefined
  })

/** Waits until each of these hosts, or every host, has a block that was made after this call. A catch-up does not count. */
export async function makesBlocks(site: Sources, ...hosts: readonly string[]): Promise<void> {
  const sinceNs = BigInt(Date.now()) * 1_000_000n
  for (const host of hosts.length === 0 ? site.names : hosts)
    await until(`a new block on ${host}`, async () => {
      const newest = await site.rpcOf(host).block(0)
      return (newest.kind === 'ok' && BigInt(newest.value.header.timeNs) > sinceNs) || undefined
    })
}

/** Waits until the present head is submitted to DA. */
export async function submitsHead(site: Sources, host: string): Promise<void> {
  await counts(site, host, 'submitted', await headOf(site, [host]))
}

const counts = (site: Sources, host: string, counter: 'submitted' | 'included', height: number) =>
  until(`block ${height} ${counter} on ${host}`, async () => {
    const answer = await site.rpcOf(host).counter(counterKeys[counter])
    return (answer.kind === 'ok' && answer.value >= height) || undefined
  })

/** Waits until each of these hosts has seen the present head on DA. */
export async function includesHead(site: Sources, hosts = site.names): Promise<void> {
  const head = await headOf(site, hosts)
  for (const host of hosts) await counts(site, host, 'included', head)
}

export const leaderOf = (site: Sources): Promise<string> =>
  until('a leader', async () => {
    const roles = await Promise.all(site.names.map((host) => site.rpcOf(host).raftNode()))
    return site.names.find((_, k) => roles[k]?.kind === 'ok' && roles[k].value.isLeader)
  })

/** In hex. */
export const namespacesOf = (site: Sources) =>
  until('the namespaces', async () => {
    const answers = await Promise.all(site.names.map((host) => site.rpcOf(host).namespace()))
    return answers.find((answer) => answer.kind === 'ok')?.value
  })

export async function followerOf(site: Sources): Promise<string> {
  return (await leaderOf(site)) === 'node-3' ? 'node-2' : 'node-3'
}

export interface Chain {
  readonly head: number
  /** lastHeaderHash of each block from the requested height on. */
  readonly links: readonly string[]
  /** The time of each of these blocks, in epoch ms. */
  readonly timesMs: readonly number[]
}

const chainMax = 400

/** The blocks of a host from a height on; undefined when it does not serve them all. */
export async function chainOf(site: Sources, host: string, from: number): Promise<Chain | undefined> {
  const head = await heightOf(site, host)
  if (head === undefined) return undefined
  const heights = Array.from({ length: Math.min(chainMax, head - from + 1) }, (_, k) => from + k)
  const answers = await site.rpcOf(host).blocks(heights)
  const headers = answers.flatMap((one) => (one.kind === 'ok' ? [one.value.header] : []))
  if (headers.length < heights.length) return undefined
  return {
    head,
    links: headers.map(({ lastHeaderHash }) => lastHeaderHash),
    timesMs: headers.map(({ timeNs }) => Number(BigInt(timeNs) / 1_000_000n)),
  }
}
