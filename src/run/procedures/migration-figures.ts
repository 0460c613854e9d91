import type { StepName } from '../../base/names.ts'
import type { JournalRecord } from '../../journal/record.ts'
import type { MigrationFacts } from '../../steps/migrate/facts.ts'
import type { Figures, Report } from '../api.ts'

/** The figures that the steps of a migration measured. */
export function figuresOf(
  facts: Partial<MigrationFacts>,
  records: readonly JournalRecord[],
): Partial<Figures> {
  const operatorWaitMs = operatorWait(records)
  const seen = facts.soak ?? facts.verifyElection
  const gapMs = seen === undefined ? null : seen.firstBlockTimeMs - seen.lastBlockTimeMs
  const ownMs = ownOverhead(records, facts, operatorWaitMs)
  return {
    lastOldHeight: facts.stopSource?.height ?? null,
    firstClusterHeight: seen?.firstClusterHeight ?? null,
    gapMs,
    // When the answer to the last start arrives after the first block, it does not show when evha's part ended.
    ownOverheadMs: gapMs === null || ownMs === null || ownMs > gapMs ? null : ownMs,
    operatorWaitMs,
    predictedGapMs: facts.weighCutover?.predictedMs ?? null,
    ...(facts.weighFinish?.pace === undefined ? {} : { pace: facts.weighFinish.pace }),
    nodesVoting: (facts.weighFinish?.voting ?? seen?.voting)?.length ?? null,
    hashContinuity: seen?.hashContinuity ?? null,
    ...clientsIn(facts),
    bytesSeeded: sumOf(records, 'seedData'),
    bytesFinal: facts.finalSync?.bytes ?? 0,
    leftBehind: facts.finish?.leftBehind ?? facts.tidy?.leftBehind ?? leftByRollback(facts),
  }
}

const leftByRollback = ({ seeSingleBlock }: Partial<MigrationFacts>): readonly string[] =>
  seeSingleBlock === undefined
    ? []
    : [
        'every peer keeps its unit, config and data; the unit is stopped, disabled and without a permit, and the next `evha migrate` uses the data again',
        ...(seeSingleBlock.secrets ?? ["every peer keeps the chain's key"]),
        ...(seeSingleBlock.helpers ?? []),
      ]

/** The facts that may have an inspection of the execution clients. */
type ClientInspections = {
  readonly [K in 'seeSingleBlock' | 'seeBlock' | 'soak' | 'verifyElection' | 'proveEqual']?: Pick<
    MigrationFacts[K],
    'clients'
  >
}

/** The last inspection of the execution clients, from any step. */
export function clientsIn(facts: ClientInspections): Pick<Report, 'clients'> {
  const { seeSingleBlock, seeBlock, soak, verifyElection, proveEqual } = facts
  const seen = [seeSingleBlock, seeBlock, soak, verifyElection, proveEqual].find(
    (one) => one?.clients !== undefined,
  )
  if (seen?.clients === undefined) return {}
  return {
    clients: Object.entries(seen.clients).map(([node, { height, hash, why }]) => ({
      node,
      height,
      hash,
      why: why === '' ? null : why,
    })),
  }
}

/** How long the chain was down for the operator's answer at the commit gate. */
function operatorWait(records: readonly JournalRecord[]): number {
  const last = records.findLast((record) => record.type === 'approval' && record.gate === 'commit')
  return last?.type === 'approval' ? last.waitedMs : 0
}

/**
 * evha's share of the gap, without the operator's answer and the node's own times: last block to stop, stop to exit, a
 * warm node's start to Raft, and the last start to its first block. It is the time from the exit to the last start,
 * minus a warm node's start and the answer. Both ends are by the clock of one workstation, so differences between the
 * hosts' clocks do not matter: the exit is accurate to half a round trip, and the start counts when its answer arrived.
 * null when one end was not seen, after a crash, or when another workstation saw it.
 */
export function ownOverhead(
  records: readonly JournalRecord[],
  facts: Partial<MigrationFacts>,
  waitedMs: number,
): number | null {
  const { stopSource: stop, warmPeers: warm, startQuorum: start } = facts
  if (warm === undefined || stop?.exitHereMs === undefined || start?.startedHereMs === undefined) return null
  if (wasTakenOverBetween(records, 'stopSource', 'startQuorum')) return null
  const warmMs = Math.max(...Object.values(warm.started).map((one) => one.raftStartedAtMs - one.startedAtMs))
  return Math.round(start.startedHereMs - stop.exitHereMs - warmMs - waitedMs)
}

/** True when another process continued the run between the last ends of the two steps. */
function wasTakenOverBetween(records: readonly JournalRecord[], first: StepName, last: StepName): boolean {
  const endOf = (step: StepName) =>
    records.findLastIndex((record) => record.type === 'outcome' && record.step === step && record.ok)
  return records.slice(endOf(first), endOf(last)).some((record) => record.type === 'resumed')
}

function sumOf(records: readonly JournalRecord[], step: StepName): number {
  return records.reduce((sum, record) => {
    if (record.type !== 'outcome' || record.step !== step || !record.ok) return sum
    return sum + ((record.output as { bytes?: number } | undefined)?.bytes ?? 0)
  }, 0)
}
