import { inspectStanding, paceOf } from '../../check/inspect/standing.ts'
import { type Producing, producingIn } from '../../check/producing.ts'
import { judge } from '../../check/verdict.ts'
import type { JournalRecord } from '../../journal/record.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { SeenChain } from '../../step/facts.ts'
import { unlessUnread } from '../../step/run-command.ts'
import type { Host, StepContext } from '../../step/step.ts'
import { afterLogins, snapshotOf } from '../check/check.ts'
import { readLastCheck } from '../check/last-check.ts'
import { currentRun } from '../drive/other-runs.ts'
import { snapshotOf as machineOf, readRun } from '../drive/rebuild.ts'
import { procedureIn } from '../procedure-in.ts'
import { contextWithoutRun, withoutRun } from '../without-run.ts'
import { realWorld, type World } from '../world.ts'

export type { Producing } from '../../check/producing.ts'

/** A run does not ask again for what it has seen this recently. */
const freshMs = 5_000
/** A silent host holds up a run's last lines for this long at most. */
const answersWithinMs = 4_000

const paceIn = ({ blockTimeMs = 1_000, lazyIntervalMs }: Partial<SeenChain> = {}) =>
  paceOf({ blockTimeMs, isLazy: lazyIntervalMs !== undefined })

/** Who produces now. null when `signal` ended the question, or when no host could be asked. */
export async function askHosts(
  runbook: LoadedRunbook,
  hosts: readonly Host[],
  signal: AbortSignal,
  world: World = realWorld,
  chain?: Partial<SeenChain>,
): Promise<Producing | null> {
  if (signal.aborted) return null
  try {
    const context = contextWithoutRun(runbook, hosts, { world, signal })
    return producingIn(await inspectStanding(context, paceIn(chain), answersWithinMs))
  } catch {
    // The answer is only an addition, so its failure must not fail the command.
    return null
  }
}

/**
 * The same for a run on this workstation, over its own connections; never asks for a passphrase. A cluster gets the
 * verdict of `check`.
 */
export async function askHostsOf(stateDir: string, run: string | undefined): Promise<Producing | null> {
  const stored = readRun(currentRun(stateDir, run))
  const { records, runbook: began } = stored
  const chain = machineOf(stored).context.facts['check'] as Partial<SeenChain> | undefined
  // A recovery may have made another node the sequencer.
  const seen = lastSeen(records, began.source.name)
  const source = began.nodes.find(({ name }) => seen?.by === 'single' && name === seen.node) ?? began.source
  const wasCluster = lastSeen(records.filter(sawNoDowntime), began.source.name)?.by === 'cluster'
  const ask = async (context: StepContext): Promise<Producing> => {
    if (!wasCluster) {
      const producing = producingIn(await inspectStanding(context, paceIn(chain)))
      if (producing.by !== 'cluster') return producing
    }
    const last = readLastCheck(stateDir, began.chain)
    const snapshot = await afterLogins(context, (loggedIn, logins) =>
      snapshotOf(context, loggedIn, logins, last),
    )
    const { state, spare, cause, roster } = judge(snapshot)
    const producing = producingIn(snapshot, roster)
    if (producing.by === 'single') return producing
    const says = cause === null ? producing.says : `${producing.says}; ${cause.host}: ${cause.what}`
    return { ...producing, says, state, spare }
  }
  return unlessUnread(() => withoutRun({ ...began, source }, { ask: undefined }, ask))
}

const sawNoDowntime = (record: JournalRecord) =>
  record.type !== 'ended' ||
  ['single', 'cluster'].includes((record.producing as Producing | undefined)?.by ?? '')

/** Who produced at the run's last inspection, by its journal; null before the first inspection. */
export function lastSeen(records: readonly JournalRecord[], source: string): Producing | null {
  const { sees } = procedureIn(records)
  for (const record of records.toReversed()) {
    if (record.type === 'ended' && record.producing !== undefined) return record.producing as Producing
    if (record.type !== 'outcome' || !record.ok) continue
    const producer = sees[record.step]?.(record.output as never, source)
    if (producer !== undefined) return { at: record.at, ...producer }
  }
  return null
}

/** The last observation if it is recent enough to count as the present, and the chain was running. */
export function justSeen(records: readonly JournalRecord[], source: string, nowMs: number): Producing | null {
  const seen = lastSeen(records, source)
  return seen !== null && seen.by !== 'nobody' && nowMs - Date.parse(seen.at) < freshMs ? seen : null
}
