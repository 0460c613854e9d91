import { inspectStanding, paceOf } from '../../check/inspect/standing.ts'
import { type Producing, producingIn } from '../../check/producing.ts'
import type { JournalRecord } from '../../journal/record.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { SeenChain } from '../../step-kit/facts.ts'
import type { Host } from '../../step-kit/step.ts'
import { procedureIn } from '../procedures/procedure-in.ts'
import { contextWithoutRun } from '../state/without-run.ts'
import { realWorld, type World } from '../world.ts'

export type { Producing } from '../../check/producing.ts'

/** A run does not ask again for what it has seen this recently. */
const freshMs = 5_000
/** A silent host holds up a run's last lines for this long at most. */
const answersWithinMs = 4_000

export const paceIn = ({ blockTimeMs = 1_000, lazyIntervalMs }: Partial<SeenChain> = {}) =>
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
