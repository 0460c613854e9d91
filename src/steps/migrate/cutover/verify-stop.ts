import { lastWordsIn } from '../../../evnode/log/last-words.ts'
import { readLog } from '../../../evnode/log/logs.ts'
import { parts } from '../../../host/inspect.ts'
import { eventsIn } from '../../../host/systemd/log.ts'
import { inspectStopped, msOf, parseStopRecord } from '../../../host/systemd/stop-record.ts'
import { isUp, readUnit } from '../../../host/systemd/systemd.ts'
import type { Head } from '../../../step-kit/facts.ts'
import { runOk } from '../../../step-kit/run-command.ts'
import { done, fact, notYet, type Verdict } from '../../../step-kit/step.ts'
import type { MigrationContext, MigrationFacts } from '../facts.ts'
import { untilDone } from '../until-done.ts'
import { lastBlock, type Witnesses } from './last-block.ts'
import { storeLockDir } from './store-lock.ts'

/** Done when the sequencer is gone, its store is locked, and its last block is certain. */
export async function verifyStop(
  context: MigrationContext,
  noted: Head | undefined,
): Promise<Verdict<MigrationFacts['stopSource']>> {
  const { source, run, attempt } = context
  const { invocation, noted: fenced } = fact(context, 'fence')
  const askedMs = context.now()
  const [{ inspected, answeredMs }, storeLock] = await Promise.all([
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
  const state = readUnit(shown)
  if (isUp(state) || state.mainPid !== 0) return notYet(`${name}: ${unit} is ${state.active} after the stop`)
  // A process that still had the store open would hold this lock.
  if (storeLock.kind !== 'running')
    return notYet(`${name}: the process that holds the lock on the store is not running`)
  const { storeSaid, stopAtMs, exitAtMs } = record
  const last = await findLastBlock(context, {
    events: readLog(log),
    storeSaid,
    served: (noted ?? fenced).height,
  })
  if (!last.done) return notYet(`${name}: ${last.why}; ${lastWordsIn(log)}`)
  // The host read its clock between question and answer: the middle gives how far it is ahead of this one.
  const aheadMs = msOf(hostTime) - (askedMs + answeredMs) / 2
  const exitHereMs = Math.round(exitAtMs - aheadMs)
  return done({
    height: last.output,
    stopAtMs,
    exitAtMs,
    exitHereMs,
    ...(noted === undefined ? {} : { noted }),
  })
}

/** The last lines may reach the systemd journal a moment after the process has ended. */
const logComesMs = 1_000

/** If only the log can name the last block and its end is missing, the whole log is read again for a moment. */
async function findLastBlock(context: MigrationContext, witnesses: Witnesses): Promise<Verdict<number>> {
  const last = lastBlock(witnesses)
  if (last.done || witnesses.storeSaid !== '') return last
  return untilDone(context, { timeoutMs: logComesMs, everyMs: 100 }, async () => {
    const events = await eventsIn(context, context.source, fact(context, 'fence').invocation)
    return lastBlock({ ...witnesses, events })
  })
}
