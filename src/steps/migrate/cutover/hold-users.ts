import { headOf, heightOf } from '../../../chain/head.ts'
import { holdsForNodes } from '../../../runbook/traffic.ts'
import type { Head } from '../../../step/facts.ts'
import { until } from '../../../step/run-command.ts'
import { fact } from '../../../step/step.ts'
import { holdAndSeal } from '../../../traffic/intake.ts'
import { single } from '../../../traffic/proxy-config.ts'
import type { MigrationContext } from '../facts.ts'

/** Holds users' requests, and returns the head right before the stop. With a route that block has the last accepted transaction. */
export async function holdUsersAndNoteHead(context: MigrationContext): Promise<Head | null> {
  await holdUsers(context)
  return holdsForNodes(context.runbook.traffic) ? headOf(context, context.source) : freshHead(context)
}

/** The first attempt waits only for the next block, which saves users a block time. `warmPeers` sees whether the queue is empty. */
export const holdUsers = (context: MigrationContext) =>
  holdAndSeal(context, {
    who: single,
    pace: fact(context, 'check'),
    until: context.attempt === 1 ? 'next' : 'empty',
    daPause: context.facts.arm?.daPause,
  })

/** evha waits no longer than this for a block: the chain may make one only when it has transactions. */
const freshWaitMaxMs = 3_000

/**
 * The head right after a block, or null when no block comes. The stop follows at once, so little of the next block time is lost,
 * and the hash noted here is most often that of N itself.
 */
async function freshHead(context: MigrationContext): Promise<Head | null> {
  const { source } = context
  const first = await heightOf(context, source)
  if (first === null) return null
  const waitMs = Math.min(freshWaitMaxMs, 2 * fact(context, 'check').blockTimeMs)
  const risen = await until(context, { timeoutMs: waitMs, everyMs: 20 }, async () => {
    const height = await heightOf(context, source)
    return height !== null && height > first ? true : null
  })
  return risen === null ? null : headOf(context, source)
}

/** The last block whose hash was read before the stop. */
export const headNotedBeforeStop = (context: Pick<MigrationContext, 'facts'>): Head =>
  context.facts.stopSource?.noted ?? fact(context, 'fence').noted
