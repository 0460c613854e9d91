import { orNull, until } from '../../step-kit/run-command.ts'
import type { CommonContext } from '../../step-kit/step.ts'
import type { Gossip } from './facts.ts'
import { namesOf } from './pairs.ts'
import type { MeshClient } from './survey.ts'

const recentBlocks = 20
const watchMs = 10_000
/** A single transaction may be in a block before it is in every pool. */
const transactionsMin = 3

const unproved = (why: string): Gossip => ({ words: `no transaction was seen to travel: ${why}`, deaf: [] })

/** Waits for one pending transaction that reaches every pool, if the chain has users at the moment. */
export async function watchGossip(context: CommonContext, all: readonly MeshClient[]): Promise<Gossip> {
  const [first] = all
  if (first === undefined || (await orNull(context, () => isUsed(first))) === false)
    return unproved(`the last ${recentBlocks} blocks have none`)
  const pools = await Promise.all(
    all.map(async (client) => {
      const filter = await orNull(context, async () => client.rpc?.watchPool())
      return { client, filter: filter?.kind === 'ok' ? filter.value : null, seen: new Set<string>() }
    }),
  )
  const blind = () => pools.filter(({ filter }) => filter === null).map(({ client }) => client)
  const everywhere = await until(context, { timeoutMs: watchMs, everyMs: 250 }, async () => {
    await Promise.all(
      pools.map(async (pool) => {
        const { client, filter, seen } = pool
        const came =
          filter === null ? null : await orNull(context, async () => client.rpc?.cameToPool(filter))
        if (came?.kind === 'ok') for (const hash of came.value) seen.add(hash)
        else pool.filter = null
      }),
    )
    if (blind().length > 0) return ''
    return [...(pools[0]?.seen ?? [])].find((hash) => pools.every(({ seen }) => seen.has(hash))) ?? null
  })
  if (everywhere === '')
    return unproved(`the client of ${namesOf(blind())} does not report its pending transactions`)
  if (everywhere !== null)
    return {
      words: `the pending transaction ${everywhere.slice(0, 10)}… was seen in all ${all.length} pools`,
      deaf: [],
    }
  const { size } = new Set(pools.flatMap(({ seen }) => [...seen]))
  const within = `within ${watchMs / 1_000} s`
  if (size < transactionsMin) return unproved(`${size === 0 ? 'none' : `only ${size}`} came ${within}`)
  const deaf = pools.filter(({ seen }) => seen.size === 0).map(({ client }) => client.name)
  return { words: `none of ${size} pending transactions reached every pool ${within}`, deaf }
}

/** False only when the recent blocks are known to be empty. */
async function isUsed({ rpc }: MeshClient): Promise<boolean> {
  const head = await rpc?.head()
  if (head?.kind !== 'ok') return true
  for (let number = head.value; number > Math.max(0, head.value - recentBlocks); number--) {
    const count = await rpc?.transactionsIn(number)
    if (count?.kind !== 'ok' || count.value > 0) return true
  }
  return false
}
