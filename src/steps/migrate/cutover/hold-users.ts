import { renewMarks } from '../../../chain/da/marks.ts'
import { headOf, heightOf } from '../../../chain/head.ts'
import type { Survey } from '../../../chain/queue.ts'
import { holdsForNodes } from '../../../runbook/traffic.ts'
import type { Head } from '../../../step-kit/facts.ts'
import { until } from '../../../step-kit/run-command.ts'
import { fact } from '../../../step-kit/step.ts'
import { holdAndSeal } from '../../../traffic/intake.ts'
import { single } from '../../../traffic/proxy-config.ts'
import type { MigrationContext } from '../facts.ts'

/** Holds users' requests, and returns the head right before the stop. With a route that block has the last accepted transaction. */
export async function holdUsersAndNoteHead(context: MigrationContext, survey: Survey): Promise<Head | null> {
  await holdUsers(context, sealsQueue(context, survey))
  return holdsForNodes(context.runbook.traffic) ? headOf(context, context.source) : freshHead(context)
}

/**
 * Whether the stop waits for an empty block. The first attempt waits only for the next block, which saves users a block time,
 * and `warmPeers` sees whether the queue is empty. That needs a store that evha can read.
 */
const sealsQueue = ({ attempt }: MigrationContext, survey?: Survey): boolean =>
  attempt > 1 || (survey !== undefined && 'unknown' in survey)

export const holdUsers = (context: MigrationContext, seals = sealsQueue(context)) =>
  holdAndSeal(context, {
    who: single,
    pace: fact(context, 'check'),
    until: seals ? 'empty' : 'next',
    daPause: context.facts.arm?.daPause,
    renewMarks: () => renewMarks(context, context.source),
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
