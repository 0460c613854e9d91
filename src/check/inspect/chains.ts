// Compares blocks height by height, because a follower can continue the common chain above a fork
// (node.md: Fork on a follower).

import { type DaContext, daBy } from '../../chain/da/route.ts'
import { partingBelow } from '../../chain/first-other.ts'
import { hashAt } from '../../chain/head.ts'
import type { NodeConfig } from '../../evnode/config/config.ts'
import { isPruned, wordsOf } from '../../evnode/da.ts'
import type { HeaderBlob } from '../../evnode/da-blob.ts'
import { stretched } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { NotChecked } from '../measured.ts'
import type { Chains } from '../snapshot.ts'

/** One check compares at most this many blocks, the newest first, and begins no further batch after this time. */
export const comparedMax = { blocks: 1_000, ms: 10_000 }
/** The same for heights of DA. */
const daReadMax = { heights: 256, ms: 3_000 }
const [blocksAtOnce, daHeightsAtOnce] = [100, 8]
const differencesMax = 32

/** A node that answers, and its head. */
export interface Store {
  readonly host: Host
  readonly height: number
}

/** The hash of each node by height. A node that has pruned a block, or lacks it yet, is absent there. */
export type Hashes = ReadonlyMap<number, Readonly<Record<string, string>>>

export interface Wanted {
  /** The first height to compare. */
  readonly from: number
  /** Heights that are compared however old they are. */
  readonly also?: readonly number[]
  readonly limits?: typeof comparedMax
}

/** Throws NotChecked when a node does not answer. */
export async function compareChains(
  context: CommonContext,
  stores: readonly Store[],
  { from: wanted, also = [], limits = comparedMax }: Wanted,
): Promise<Chains & { readonly hashes: Hashes }> {
  const hashes = new Map<number, Record<string, string>>()
  const note = (name: string, height: number, hash: string) =>
    hashes.set(height, { ...hashes.get(height), [name]: hash })
  const read = (heights: readonly number[]) =>
    Promise.all(
      stores.map(async ({ host, height: head }) => {
        const own = heights.filter((height) => height >= 1 && height <= head)
        for (const [height, hash] of await hashesOf(context, host, own)) note(host.spec.name, height, hash)
      }),
    )
  const to = Math.max(0, ...stores.map(({ height }) => height))
  const first = Math.max(1, Math.min(wanted, to))
  const lowest = Math.max(first, to - limits.blocks + 1)
  const endMs = context.now() + stretched(context, limits.ms)
  // Each head is compared, however far behind it is.
  await read([...new Set([...stores.map(({ height }) => height), ...also])])
  let from = to + 1
  while (from > lowest && (from > to || (hashes.has(from) && context.now() < endMs))) {
    const count = Math.min(blocksAtOnce, from - lowest)
    from -= count
    await read(Array.from({ length: count }, (_, k) => from + k))
  }
  const differing = () =>
    [...hashes].filter(([, each]) => new Set(Object.values(each)).size > 1).sort(([a], [b]) => a - b)
  const [low] = differing()[0] ?? []
  if (low !== undefined && !hashes.has(low - 1))
    await read([await partingBelow(haveSame(context, stores), low)])
  const differences = differing()
    .slice(0, differencesMax)
    .map(([height, each]) => ({ height, hashes: each }))
  const skipped = hashes.has(from) ? Math.max(0, from - first) : 0
  // Every node has pruned these.
  while (from < to && !hashes.has(from)) from += 1
  return { from, to, skipped, differences, hashes }
}

const haveSame = (context: CommonContext, stores: readonly Store[]) => async (height: number) => {
  const all = await Promise.all(stores.map(({ host }) => hashAt(context, host, height)))
  return new Set(all.filter((hash) => hash !== null)).size <= 1
}

/** A node closes its RPC for a moment when it is elected. */
const askAgainMs = 500

async function hashesOf(
  context: CommonContext,
  host: Host,
  heights: readonly number[],
): Promise<[number, string][]> {
  const found: [number, string][] = []
  let left = heights
  for (let tries = 0; left.length > 0; tries += 1) {
    if (tries === 3) throw new NotChecked({ unknown: `${host.spec.name} does not serve block ${left[0]}` })
    if (tries > 0) await context.sleep(askAgainMs)
    const answers = await context.rpc(host).blocks(left)
    left = left.filter((height, k) => {
      const answer = answers[k]
      if (answer?.kind === 'ok') found.push([height, answer.value.hash])
      return answer?.kind !== 'ok' && answer?.kind !== 'missing'
    })
  }
  return found
}

/** The newest headers on DA that name this chain's proposer. */
export interface DaHeaders {
  readonly from: number
  readonly to: number
  readonly headers: readonly HeaderBlob[]
  /** Other headers name another chain or proposer. */
  readonly isShared: boolean
}

/** Reads DA back from its head to the height after `since`, through a node that answers. Throws NotChecked. */
export async function readDaHeaders(
  context: DaContext,
  host: Host,
  config: NodeConfig,
  since: number,
): Promise<DaHeaders> {
  const [da, rpc] = [daBy(context, host, config), context.rpc(host)]
  const unread = (why: string) =>
    new NotChecked({ unknown: `DA cannot be read through ${host.spec.name}: ${why}` })
  const [head, namespace, newest] = await Promise.all([da.head(), rpc.namespace(), rpc.block(0)])
  if (head.kind !== 'ok') throw unread(wordsOf(head))
  if (namespace.kind !== 'ok' || newest.kind !== 'ok') throw unread('its node does not answer')
  const { proposerAddress, chainId } = newest.value.header
  const to = head.value
  // A DA that is lower than at the last check is another one.
  let lowest = Math.max(1, since > to ? 1 : Math.min(since + 1, to), to - daReadMax.heights + 1)
  const endMs = context.now() + stretched(context, daReadMax.ms)
  const headers: HeaderBlob[] = []
  let isShared = false
  let from = to + 1
  while (from > lowest && (from > to || context.now() < endMs)) {
    const heights = Array.from({ length: Math.min(daHeightsAtOnce, from - lowest) }, (_, k) => from - 1 - k)
    const answers = await Promise.all(heights.map((height) => da.headerBlobs(height, namespace.value.header)))
    for (const answer of answers) {
      if (answer.kind !== 'ok' && !isPruned(answer)) throw unread(wordsOf(answer))
      if (answer.kind !== 'ok') {
        lowest = from
        break
      }
      from -= 1
      for (const blob of answer.value)
        if (blob.header.proposerAddress === proposerAddress && blob.header.chainId === chainId)
          headers.push(blob)
        else isShared = true
    }
  }
  return { from, to, headers, isShared }
}

/** The heights at which DA has a signed header that most nodes do not have. Anybody can write to DA. */
export function contradictedBy(headers: readonly HeaderBlob[], hashes: Hashes): number[] {
  const heights = headers.flatMap((blob) => {
    const held = Object.values(hashes.get(blob.header.height) ?? {})
    const agreeing = held.filter((hash) => hash === blob.hash).length
    return 2 * agreeing < held.length && blob.validSignature ? [blob.header.height] : []
  })
  return [...new Set(heights)].sort((a, b) => a - b).slice(0, differencesMax)
}
