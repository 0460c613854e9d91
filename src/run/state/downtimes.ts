import type { StepName } from '../../base/names.ts'
import type { JournalRecord } from '../../journal/record.ts'
import type { Downtime } from '../../step-kit/window-figures.ts'
import type { MigrationFacts } from '../../steps/migrate/facts.ts'
import type { Report } from '../api.ts'

/** One downtime of the chain for the run, by the blocks' own times; null when not measured. */
export type ReportedDowntime = Report['standstills'][number]

/** Every downtime in order, with attempts that went back and rollbacks. */
export function standstillsIn(records: readonly JournalRecord[]): ReportedDowntime[] {
  const all: ReportedDowntime[] = []
  let open: ReportedDowntime | null = null
  for (const record of records) {
    if (record.type !== 'outcome' || !record.ok) continue
    const { attempt } = record
    const step = record.step as StepName
    if (step === 'stopSource')
      open = { ...unknown, attempt, lastHeight: (record.output as MigrationFacts['stopSource']).height }
    if (step === 'stopAll') open ??= { ...unknown, attempt }
    // The first block was seen; its time comes with the next step.
    if (step === 'startQuorum' && open !== null) open = { ...open, endedBy: 'cluster' }
    const endedBy = ends[step]
    if (endedBy === undefined) continue
    const measured = measuredIn(step, record.output)
    // A run may measure the same downtime twice, as an abort does after an attempt that went back.
    const isKnown = all.some(({ lastHeight }) => lastHeight !== null && lastHeight === measured?.lastHeight)
    if (open !== null || (measured !== null && endedBy !== 'cluster' && !isKnown))
      all.push({ ...unknown, ...open, attempt, endedBy, ...timesOf(measured) })
    open = null
  }
  return open === null ? all : [...all, open]
}

const unknown = {
  endedBy: null,
  lastHeight: null,
  lastBlockAt: null,
  firstBlockAt: null,
  durationMs: null,
} as const

const ends: { readonly [K in StepName]?: NonNullable<ReportedDowntime['endedBy']> } = {
  verifyElection: 'cluster',
  seeBlock: 'return',
  seeSingleBlock: 'rollback',
}

function measuredIn(step: StepName, output: unknown): Downtime | null {
  if (step !== 'verifyElection') return (output as MigrationFacts['seeBlock']).standstill ?? null
  const { firstClusterHeight, lastBlockTimeMs, firstBlockTimeMs } = output as MigrationFacts['verifyElection']
  return { lastHeight: firstClusterHeight - 1, lastBlockTimeMs, firstBlockTimeMs }
}

function timesOf(measured: Downtime | null): Partial<ReportedDowntime> {
  if (measured === null) return {}
  const { lastHeight, lastBlockTimeMs, firstBlockTimeMs } = measured
  return {
    lastHeight,
    lastBlockAt: new Date(lastBlockTimeMs).toISOString(),
    firstBlockAt: new Date(firstBlockTimeMs).toISOString(),
    durationMs: firstBlockTimeMs - lastBlockTimeMs,
  }
}
