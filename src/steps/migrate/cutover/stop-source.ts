import { lastProduced } from '../../../chain/blocks.ts'
import { headOf, heightOf } from '../../../chain/head.ts'
import { heightQuestion } from '../../../chain/offline-height.ts'
import { queuedTransactions, surveyStore } from '../../../chain/queue.ts'
import { readLog } from '../../../evnode/log/logs.ts'
import { keyOf, whileArmed } from '../../../host/dead-man/commands.ts'
import { parts } from '../../../host/inspect.ts'
import type { Stores } from '../../../host/listing/listed-stores.ts'
import { eventsIn } from '../../../host/systemd/log.ts'
import {
  inspectStopped,
  msOf,
  parseStopRecord,
  stopAndRecordArgv,
  stopLinesMax,
} from '../../../host/systemd/stop-record.ts'
import { askToStop, readUnit, type UnitState } from '../../../host/systemd/systemd.ts'
import { holdStoreLockArgv } from '../../../host/transfer/store.ts'
import { holdsForNodes } from '../../../runbook/traffic.ts'
import type { Head } from '../../../step/facts.ts'
import { runOk, until } from '../../../step/run-command.ts'
import { done, fact, notYet } from '../../../step/step.ts'
import { holdAndSeal, holdInWords } from '../../../traffic/intake.ts'
import { single } from '../../../traffic/proxy-config.ts'
import type { MigrationContext, MigrationStep } from '../facts.ts'
import { handed } from './handovers.ts'
import { lastBlock, type Witnesses } from './last-block.ts'
import { listAhead, listAll } from './listed-ahead.ts'
import { storeLockDir } from './store-lock.ts'
import { tryTheFence } from './try-the-fence.ts'

/** One host gets up to this many at the same time while the chain is down. */
const commandsAtOnce = 5

/** The node needs at most 13 s to stop, 28 s at the worst (node.md: Stop). */
const stopTimeoutMs = 45_000

/** The last lines may reach the systemd journal a moment after the process has ended. */
const logComesMs = 1_000

export const stopSource: MigrationStep<'stopSource'> = {
  name: 'stopSource',
  keepsJournal: 'first',
  plan: ({ source, runbook }) => [
    ...holdInWords(runbook),
    `stop ${source.spec.unit} on ${source.spec.name} right after a block, check that it stopped cleanly, and read the last block from its log or its store`,
    `hold the store's lock on ${source.spec.name} until the decision`,
  ],
  apply: async (context) => {
    const [before, survey] = await Promise.all([
      // The chain still runs now: after its stop evha lists only what has changed since.
      listAll(context, 'hot').catch(() => null),
      surveyStore(context, context.source),
      ...context.nodes.map(({ remote }) => remote.ready(commandsAtOnce)),
    ])
    const [noted, question] = await Promise.all([headBeforeStop(context), questionForStore(context)])
    await stopAndLock(context, question)
    beginBesideVerify(context, before, survey)
    return noted === null ? {} : { noted }
  },
  changesOnly: async (context) => {
    await holdUsers(context)
    await stopAndLock(context, [])
  },
  verify: async (context, measured) => {
    const { source, run, attempt } = context
    const { invocation, noted: fenced } = fact(context, 'fence')
    const askedMs = context.now()
    const [{ inspected, answeredMs }, guard] = await Promise.all([
      runOk(context, source, inspectStopped(source.spec, run, attempt, invocation)).then((text) => ({
        inspected: text,
        answeredMs: context.now(),
      })),
      context.ops.statusOfDetached(source.remote, storeLockDir(context)),
    ])
    const { name, unit } = source.spec
    const [hostTime = '', shown = '', recorded = '', log = ''] = parts(inspected, 4)
    const record = parseStopRecord(recorded)
    if (record === null) return notYet(`${name}: ${unit} was not stopped yet`)
    const unclean = notClean(readUnit(shown))
    if (unclean !== null) return notYet(`${name}: ${unit} ${unclean}`)
    // A process that still had the store open would hold this lock.
    if (guard.kind !== 'running') return notYet(`${name}: the guard of the store is not running`)
    const { noted } = measured ?? {}
    const { storeSaid, stopAtMs, exitAtMs } = record
    const height = await lastOf(context, {
      events: readLog(log),
      storeSaid,
      served: (noted ?? fenced).height,
    })
    if (typeof height === 'string') return notYet(`${name}: ${height}`)
    // The host read its clock between question and answer: the middle gives how far it is ahead of this one.
    const aheadMs = msOf(hostTime) - (askedMs + answeredMs) / 2
    const exitHereMs = Math.round(exitAtMs - aheadMs)
    return done({ height, stopAtMs, exitAtMs, exitHereMs, ...(noted === undefined ? {} : { noted }) })
  },
}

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

/** The same with a route: that block has the last transaction which the source accepted. */
async function headBeforeStop(context: MigrationContext): Promise<Head | null> {
  await holdUsers(context)
  return holdsForNodes(context.runbook.traffic) ? headOf(context, context.source) : freshHead(context)
}

/** The first attempt saves users a block time, and sees in the store whether that was enough. */
const holdUsers = (context: MigrationContext) =>
  holdAndSeal(context, {
    who: single,
    pace: fact(context, 'check'),
    until: context.attempt === 1 ? 'next' : 'empty',
    daPause: context.facts.arm?.daPause,
  })

/** One job on the host stops the node, and then holds the lock of its store. */
function stopAndLock(context: MigrationContext, question: readonly string[]): Promise<void> {
  const { source, run, attempt, ops } = context
  const asks = ops.shellText(whileArmed(source.spec, keyOf(context), askToStop(source.spec.unit)).argv)
  return ops.startDetached(source.remote, {
    first: {
      argv: stopAndRecordArgv(source.spec, run, attempt, asks, question),
      says: `stop ${source.spec.unit}`,
      timeoutMs: stopTimeoutMs,
    },
    dir: storeLockDir(context),
    argv: holdStoreLockArgv(source.spec),
    says: `hold the store of ${source.spec.name}`,
  })
}

/**
 * The question for the height of the stopped store. It is asked only if the log will not name N, because opening the database
 * costs the window a tenth of a second: the log names no block, or an earlier attempt was given up. A copy of the store is asked
 * in any case before the decision.
 */
async function questionForStore(context: MigrationContext): Promise<readonly string[]> {
  const { source, attempt } = context
  if (attempt === 1) {
    // Few lines, because the stop must follow right after a block.
    const events = await eventsIn(context, source, fact(context, 'fence').invocation, stopLinesMax)
    if (lastProduced(events) !== null) return []
  }
  return heightQuestion(context, source.spec)
}

/** The store is locked, so evha lists it and tries the fence while `verify` inspects how the node ended. */
function beginBesideVerify(
  context: MigrationContext,
  before: Stores | null,
  survey: Awaited<ReturnType<typeof surveyStore>>,
): void {
  if (before !== null) handed.listing.give(context, { before, ahead: listAhead(context, before) })
  handed.queued.give(context, queuedTransactions(context, context.source, survey))
  const refusal = tryTheFence(context)
  refusal.catch(() => undefined)
  handed.refusal.give(context, refusal)
}

/**
 * Why the stop was not clean, by what systemd says; null if it was. The node exits 0 only if it closed everything within its
 * 10 s (node.md: Stop, Exit codes).
 */
function notClean({ active, result, mainPid, execMainStatus }: UnitState): string | null {
  if (execMainStatus !== 0) return `stopped with exit ${execMainStatus} (${result})`
  if (active !== 'inactive' || mainPid !== 0) return `is ${active} after the stop`
  return result === 'success' ? null : `did not stop cleanly (${result})`
}

/** N, or why it is not known. If only the log can name it and its end is missing, the whole log is read again for a moment. */
async function lastOf(context: MigrationContext, witnesses: Witnesses): Promise<number | string> {
  let last = lastBlock(witnesses)
  if (typeof last === 'number' || witnesses.storeSaid !== '') return last
  const waits = { timeoutMs: logComesMs, everyMs: 100 }
  const told = await until(context, waits, async () => {
    const events = await eventsIn(context, context.source, fact(context, 'fence').invocation)
    last = lastBlock({ ...witnesses, events })
    return typeof last === 'number' ? last : null
  })
  return told ?? last
}

/** The last block whose hash was read before the stop. */
export const notedBefore = (context: Pick<MigrationContext, 'facts'>): Head =>
  context.facts.stopSource?.noted ?? fact(context, 'fence').noted
