import { heightOf } from '../../chain/head.ts'
import { highestInRaftLogOf } from '../../host/raft-heights.ts'
import { stuck, until } from '../../step/run-command.ts'
import { fact } from '../../step/step.ts'
import { memberOf, othersOf, type RepairContext } from './sides.ts'

/** Long enough for an election, and for the new leader's P2P wait (node.md: P2P wait). */
const electedMs = 90_000

/**
 * A new Raft directory forgets the member's votes and the entries that it has confirmed. Neither counts any more once
 * the others alone have committed a newer block. Call it after the member's stop; it throws when no such block comes.
 */
export async function awaitBlockOfOthers(context: RepairContext): Promise<void> {
  const others = othersOf(context)
  const { blockTimeMs, lazyIntervalMs = 0 } = fact(context, 'check')
  // A block that the member has helped to commit is in another member's log, and perhaps in no store yet.
  const before = await Promise.all(
    others.map(async (host) => {
      const logged = await highestInRaftLogOf(context, host, 12)
      const head = (await heightOf(context, host)) ?? 0
      // A log that is written meanwhile has a leader, which proposes one block at a time.
      return logged === null ? head + 1 : Math.max(logged, head)
    }),
  )
  const last = Math.max(...before)
  const waits = {
    timeoutMs: electedMs + 2 * Math.max(blockTimeMs, lazyIntervalMs),
    everyMs: 250,
    dryRun: true,
  }
  const hasCome = await until(context, waits, async () => {
    const heads = await Promise.all(others.map((host) => heightOf(context, host)))
    return heads.some((head) => (head ?? 0) > last) || null
  })
  if (hasCome !== null) return
  const { name } = memberOf(context).spec
  throw stuck(
    `${name} is stopped, and the other members have made no block above ${last} without it; so its Raft directory stays as it is`,
    'bring the others back with the commands that `evha check RUNBOOK` prints; then `evha resume`',
  )
}
