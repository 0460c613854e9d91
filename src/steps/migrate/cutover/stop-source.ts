import { lastProduced } from '../../../chain/blocks.ts'
import { marksPath } from '../../../chain/da/marks.ts'
import { whileDaAnswers } from '../../../chain/needs-da.ts'
import { heightQuestion } from '../../../chain/offline-height.ts'
import { queuedTransactions, type Survey, surveyStore } from '../../../chain/queue.ts'
import { fencingToken, whileArmed } from '../../../host/dead-man/commands.ts'
import type { Stores } from '../../../host/listing/listed-stores.ts'
import { eventsIn } from '../../../host/systemd/log.ts'
import { stopAndRecordArgv, stopLinesMax } from '../../../host/systemd/stop-record.ts'
import { askToStop } from '../../../host/systemd/systemd.ts'
import { holdStoreLockArgv } from '../../../host/transfer/store.ts'
import { fact } from '../../../step-kit/step.ts'
import { holdInWords } from '../../../traffic/intake.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { listAhead, listAll } from './copy/listed-ahead.ts'
import { handed } from './handovers.ts'
import { holdUsers, holdUsersAndNoteHead } from './hold-users.ts'
import { firstMembers, refuseLateStop } from './startable.ts'
import { storeLockDir } from './store-lock.ts'
import { tryTheFence } from './try-the-fence.ts'
import { verifyStop } from './verify-stop.ts'

/** Stops the sequencer and locks its store. The downtime begins here. */
export const stopSource: MigrationStep<'stopSource'> = {
  name: 'stopSource',
  keepsJournal: 'first',
  plan: ({ source, runbook }) => [
    ...holdInWords(runbook),
    `stop ${source.spec.unit} on ${source.spec.name} right after a block, without a wait for DA, and read the last block from its log or its store`,
    `lock the store on ${source.spec.name} until the commit, so that no node can open it`,
  ],
  apply: async (context) => {
    const ahead = await workAheadOfStop(context)
    const [noted, asksAlways] = await whileDaAnswers(context, firstMembers(context), async (confirmDa) => {
      const ready = await Promise.all([holdUsersAndNoteHead(context, ahead.survey), mustAskStore(context)])
      await confirmDa()
      return ready
    })
    refuseLateStop(context)
    await stopAndLock(context, asksAlways)
    beginWorkOfLaterSteps(context, ahead)
    return noted === null ? {} : { noted }
  },
  changesOnly: async (context) => {
    await holdUsers(context)
    await stopAndLock(context, false)
  },
  verify: (context, measured) => verifyStop(context, measured?.noted),
}

/** One host gets up to this many at the same time while the chain is down. */
const commandsAtOnce = 5

interface WorkAhead {
  /** The files of all stores; null if they could not be listed. */
  readonly before: Stores | null
  readonly survey: Survey
}

/** Does what it can while the chain still runs. After the stop evha then lists only what has changed since. */
async function workAheadOfStop(context: MigrationContext): Promise<WorkAhead> {
  const [before, survey] = await Promise.all([
    listAll(context, 'hot').catch(() => null),
    surveyStore(context, context.source),
    ...context.nodes.map(({ remote }) => remote.ready(commandsAtOnce)),
  ])
  return { before, survey }
}

/**
 * Opening the database costs the window a tenth of a second. So a store that the node has closed is asked for its height only if the log
 * names no block, or an earlier attempt was given up. A copy of the store is asked in any case before the decision.
 */
async function mustAskStore(context: MigrationContext): Promise<boolean> {
  if (context.attempt > 1) return true
  // Few lines, because the stop must follow right after a block.
  const events = await eventsIn(context, context.source, fact(context, 'fence').invocation, stopLinesMax)
  return lastProduced(events) === null
}

/** The node needs at most 13 s to stop, 28 s at the worst (node.md: Stop). */
const stopTimeoutMs = 45_000

/** One job on the host stops the node, and then holds the lock of its store. */
function stopAndLock(context: MigrationContext, asksAlways: boolean): Promise<void> {
  const { source, run, attempt, ops } = context
  const asks = ops.shellText(whileArmed(source.spec, fencingToken(context), askToStop(source.spec.unit)).argv)
  return ops.startDetached(source.remote, {
    first: {
      argv: stopAndRecordArgv(source.spec, run, attempt, {
        asks,
        marks: marksPath(source.spec),
        question: heightQuestion(context, source.spec),
        asksAlways,
      }),
      says: `stop ${source.spec.unit}`,
      timeoutMs: stopTimeoutMs,
    },
    dir: storeLockDir(context),
    argv: holdStoreLockArgv(source.spec),
    says: `hold the store of ${source.spec.name}`,
  })
}

/** The store is locked, so evha lists it and tries the fence while `verify` inspects how the node ended. */
function beginWorkOfLaterSteps(context: MigrationContext, { before, survey }: WorkAhead): void {
  if (before !== null) handed.listing.give(context, { before, ahead: listAhead(context, before) })
  handed.queued.give(context, queuedTransactions(context, context.source, survey))
  const refusal = tryTheFence(context)
  refusal.catch(() => undefined)
  handed.refusal.give(context, refusal)
}
