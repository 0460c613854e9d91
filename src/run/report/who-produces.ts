import type { JournalRecord } from '../../journal/record.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import { type Counted, type Producing, whoProduces } from '../../steps/shared/chain/producing.ts'
import type { SeenChain } from '../../steps/shared/facts.ts'
import type { Host } from '../../steps/shared/step.ts'
import { currentRun } from '../drive/other-runs.ts'
import { readRun, snapshotOf } from '../drive/rebuild.ts'
import { closeHosts } from '../hosts.ts'
import { procedureIn } from '../procedure-in.ts'
import { contextWithoutRun } from '../without-run.ts'
import { realWorld, type World } from '../world.ts'

export type { Producing } from '../../steps/shared/chain/producing.ts'

/** A run does not ask again for what it has seen this recently. */
const freshMs = 5_000
/** The operator waits at a terminal, so after this time evha prints what it already knows. */
const askMaxMs = 14_000
/** A chain with slower blocks need not make one while evha watches. */
const quickBlockMs = 2_000

/** Who produces now. null when `signal` ended the question, or when no host could be asked. */
export async function askHosts(
  runbook: LoadedRunbook,
  hosts: readonly Host[],
  signal: AbortSignal,
  world: World = realWorld,
  counted?: Counted,
): Promise<Producing | null> {
  if (signal.aborted) return null
  try {
    const context = contextWithoutRun(runbook, hosts, { world, signal })
    return await whoProduces(context, context.nodes, counted)
  } catch {
    // The answer is only an addition, so its failure must not fail the command.
    return null
  }
}

/** The same for a run on this workstation, over its own connections; never asks for a passphrase. */
export async function askHostsOf(stateDir: string, run: string | undefined): Promise<Producing | null> {
  const stored = readRun(currentRun(stateDir, run))
  const { records, runbook: began } = stored
  const { blockTimeMs = 0, lazyIntervalMs } = (snapshotOf(stored).context.facts['check'] ??
    {}) as Partial<SeenChain>
  const mayRest = lazyIntervalMs !== undefined || blockTimeMs > quickBlockMs
  // A recovery may have made another node the sequencer.
  const seen = lastSeen(records, began.source.name)
  const source = began.nodes.find(({ name }) => seen?.by === 'single' && name === seen.node) ?? began.source
  const runbook = { ...began, source }
  const isCluster = lastSeen(records.filter(sawNoDowntime), began.source.name)?.by === 'cluster'
  const hosts = await realWorld.openHosts(runbook, () => undefined).catch(() => [])
  if (hosts.length === 0) return null
  try {
    return await askHosts(runbook, hosts, AbortSignal.timeout(askMaxMs), realWorld, { mayRest, isCluster })
  } finally {
    await closeHosts(hosts)
  }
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
