import type { StepName } from '../../base/names.ts'
import type { JournalRecord } from '../../journal/record.ts'
import { listRuns } from '../../journal/runs.ts'
import type { WarmedUp } from '../../step-kit/facts.ts'
import type { SeenWindows, WindowTimes } from '../../step-kit/window-figures.ts'
import type { MigrationFacts } from '../../steps/migrate/facts.ts'
import { readRun, type StoredRun } from '../state/rebuild.ts'

/** How many earlier runs to read. */
const runsMax = 10

/** The figures of another node, or of a chain with another block time, predict nothing here. */
interface Kind {
  readonly standIn: boolean
  readonly blockTimeMs: number
}

/**
 * The windows in this state directory with the same kind of node: first this run's own attempts, then earlier runs of
 * the chain, then rehearsals. Unreadable runs are skipped.
 */
export function seenWindows(stateDir: string, run: string, records: readonly JournalRecord[]): SeenWindows[] {
  const kind = kindOf(records)
  if (kind === null) return []
  const others = listRuns(stateDir)
    .filter((files) => files.run !== run)
    .slice(0, runsMax)
    .flatMap((files) => readable(() => readRun(files)))
    .filter((stored) => sameKind(kind, kindOf(stored.records)))
  const chain = chainOf(run, records)
  const earlier = others.filter(({ header }) => header.chain === chain)
  const staged = others.filter(({ runbook, header }) => runbook.staging && header.chain !== chain)
  const of = (runs: readonly (readonly JournalRecord[])[], from: SeenWindows['from']): SeenWindows => ({
    times: runs.flatMap(windowsIn),
    replayMsPerBlock: runs.flatMap(replayPacesIn),
    blockEveryMs: runs.flatMap((one) => outputIn(one, 'weighFinish')?.pace?.afterMs ?? [])[0],
    rollbackMs: runs
      .flatMap((one) => outputIn(one, 'seeSingleBlock')?.standstill ?? [])
      .map((one) => one.firstBlockTimeMs - one.lastBlockTimeMs)[0],
    from,
  })
  const seen = [
    of([records], 'measured here'),
    of(earlier.map(recordsOf), 'earlier run'),
    of(staged.map(recordsOf), 'rehearsal'),
  ]
  return seen.filter(
    ({ times, replayMsPerBlock = [], blockEveryMs }) =>
      blockEveryMs !== undefined || times.length > 0 || replayMsPerBlock.length > 0,
  )
}

const recordsOf = (stored: StoredRun) => stored.records

/**
 * The measured times to replay a block to an execution client, ms: those of a run's warm-ups, and those of the leader
 * in undisturbed windows.
 */
export function replayPacesIn(records: readonly JournalRecord[]): number[] {
  const warmUps = records.flatMap((record) => {
    if (record.type !== 'outcome' || !record.ok) return []
    const { warmedUp } = (record.output ?? {}) as { readonly warmedUp?: WarmedUp }
    return warmedUp?.msPerBlock ?? []
  })
  const leaders = undisturbed(records).flatMap((window) => {
    const { replayed } = outputIn(window, 'verifyElection') ?? {}
    // With only a few blocks, the node's own steps take most of the time.
    return replayed === undefined || replayed.blocks < replayedMin ? [] : replayed.tookMs / replayed.blocks
  })
  return [...warmUps, ...leaders]
}
const replayedMin = 20

function readable(read: () => StoredRun): StoredRun[] {
  try {
    return [read()]
  } catch {
    return []
  }
}

function chainOf(run: string, records: readonly JournalRecord[]): string {
  const first = records[0]
  return first?.type === 'header' ? first.chain : run
}

const sameKind = (one: Kind, other: Kind | null) =>
  other !== null && one.standIn === other.standIn && one.blockTimeMs === other.blockTimeMs

function kindOf(records: readonly JournalRecord[]): Kind | null {
  const check = records.findLast(
    (record) => record.type === 'outcome' && record.step === 'check' && record.ok,
  )
  if (check?.type !== 'outcome') return null
  const { standIn, blockTimeMs } = check.output as MigrationFacts['check']
  return { standIn, blockTimeMs }
}

/** The undisturbed windows of a journal, the newest first, each with its parts. */
export const windowsIn = (records: readonly JournalRecord[]): WindowTimes[] =>
  undisturbed(records).toReversed().map(timesOf)

/**
 * The windows from arming the dead-man switches to a verified cluster, each with its records. A window in which a
 * process died, a step failed or another process continued predicts nothing, because its parts contain waiting time.
 */
function undisturbed(records: readonly JournalRecord[]): (readonly JournalRecord[])[] {
  const begins = records.flatMap((record, i) =>
    record.type === 'intent' && record.step === 'arm' ? [i] : [],
  )
  return begins.flatMap((begin, k) => {
    const window = records.slice(begin, begins[k + 1])
    const end = window.findIndex((record) => record.type === 'outcome' && record.step === 'verifyElection')
    const whole = window.slice(0, end + 1)
    return end === -1 || whole.some(disturbs) ? [] : [whole]
  })
}

const disturbs = (record: JournalRecord) =>
  record.type === 'resumed' ||
  record.type === 'lease' ||
  record.type === 'ended' ||
  (record.type === 'outcome' && !record.ok)

function timesOf(window: readonly JournalRecord[]): WindowTimes {
  const at = (type: 'intent' | 'outcome', step: StepName) => {
    const found = window.findLast((record) => record.type === type && record.step === step)
    return found === undefined ? Number.NaN : Date.parse(found.at)
  }
  const took = (step: StepName) => at('outcome', step) - at('intent', step)
  const [stop, start, seen] = [
    outputIn(window, 'stopSource'),
    outputIn(window, 'startQuorum'),
    outputIn(window, 'verifyElection'),
  ]
  const replay = seen?.replayed?.tookMs
  // After a waiting operator the evidence was weighed again; that time belongs to the answer, not to the decision.
  const waited = window.some((record) => record.type === 'approval' && record.waitedMs > 0)
  const times = {
    replay,
    block: stop === undefined || seen === undefined ? undefined : stop.stopAtMs - seen.lastBlockTimeMs,
    stop: stop === undefined ? undefined : stop.exitAtMs - stop.stopAtMs,
    height: stop?.exitHereMs === undefined ? undefined : at('outcome', 'stopSource') - stop.exitHereMs,
    sync: took('finalSync'),
    proof: took('proveEqual'),
    warm: took('warmPeers'),
    decision: waited ? undefined : at('intent', 'startQuorum') - at('outcome', 'warmPeers'),
    produce:
      start === undefined || seen === undefined || start.startedAtMs === 0
        ? undefined
        : seen.firstBlockTimeMs - start.startedAtMs - (replay ?? 0),
  }
  // A clock that was set meanwhile can make a part negative; such a part is left out.
  return Object.fromEntries(Object.entries(times).filter(([, ms]) => ms !== undefined && ms >= 0))
}

function outputIn<K extends StepName & keyof MigrationFacts>(
  window: readonly JournalRecord[],
  step: K,
): MigrationFacts[K] | undefined {
  const found = window.findLast((record) => record.type === 'outcome' && record.step === step && record.ok)
  return found?.type === 'outcome' ? (found.output as MigrationFacts[K]) : undefined
}
