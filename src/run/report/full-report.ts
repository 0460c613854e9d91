import { isDriven } from '../../journal/lock.ts'
import type { HeightPoint, JournalRecord } from '../../journal/record.ts'
import { findRun } from '../../journal/runs.ts'
import { viewOf } from '../../machine/decider.ts'
import type { MigrationFacts } from '../../steps/migrate/facts.ts'
import type { Report } from '../api.ts'
import { type Evidence, type EvidenceRow, evidenceOfTwice } from '../evidence-of.ts'
import { procedureIn } from '../procedures/procedure-in.ts'
import { readRun, type StoredRun, snapshotOf } from '../state/rebuild.ts'
import { commandsOf, type RanCommands } from './commands-of.ts'
import { reportOf } from './report.ts'

/** An approval with the evidence that its gate showed. */
export interface ShownApproval {
  readonly gate: string
  readonly by: string
  readonly at: string
  readonly waitedMs: number
  readonly digest: string
  readonly rows: readonly EvidenceRow[]
}

/** The observed heights of one node. */
export interface NodeHeights {
  readonly node: string
  readonly points: readonly HeightPoint[]
}

/** The window of the last attempt; epoch ms. */
export interface Window {
  readonly stopAtMs: number | null
  readonly lastBlockTimeMs: number | null
  readonly firstBlockTimeMs: number | null
  /** The nodes that had the first cluster block at the run's last inspection. */
  readonly voting: readonly string[]
  readonly budgetSeconds: number
}

/** The whole content of a report: the figures of `report --json` and their evidence. */
export interface FullReport {
  readonly report: Report
  /** False while the run can still continue. */
  readonly finished: boolean
  readonly running: boolean
  /** Who began it, as user@workstation; null when the journal does not say. */
  readonly by: string | null
  readonly command: readonly string[]
  readonly runbookDigest: string
  readonly nodes: readonly { readonly name: string; readonly address: string }[]
  readonly source: string
  readonly window: Window | null
  readonly heights: readonly NodeHeights[]
  readonly approvals: readonly ShownApproval[]
  readonly evidence: readonly Evidence[]
  /** Who continued the run, when, and with which evha version. */
  readonly resumed: readonly Resumed[]
  readonly hooks: readonly HookCall[]
  readonly ran: RanCommands
}

export interface Resumed {
  readonly at: string
  readonly who: string
  /** null for an older version, which did not record it. */
  readonly evhaVersion: string | null
}

/** One call of a hook; `exit` is null when its end was not seen. */
export interface HookCall {
  readonly hook: string
  readonly at: string
  readonly attempt: number
  readonly exit: number | string | null
  readonly durationMs: number | null
}

/** The whole report of a run, from its journal and its log, without asking any host. Without `run` the newest one. */
export function fullReportOf(stateDir: string, run?: string): FullReport {
  const stored = readRun(findRun(stateDir, run))
  const { header, records, runbook, files } = stored
  const view = viewOf(snapshotOf(stored))
  const facts = view.context.facts as Partial<MigrationFacts>
  return {
    report: reportOf(stateDir, header.run),
    finished: view.final,
    running: isDriven(stateDir, stored.header),
    by: header.by ?? records.find((record) => record.type === 'lease')?.by ?? null,
    command: header.command,
    runbookDigest: header.runbookDigest,
    nodes: runbook.nodes.map(({ name, address }) => ({ name, address })),
    source: runbook.source.name,
    window: windowOf(stored, facts),
    heights: heightsOf(stored),
    approvals: records.flatMap(approvalIn),
    evidence: [
      ...rehearsalEvidence(reportOf(stateDir, header.run)),
      ...procedureIn(records).evidence(view.context.facts),
      ...evidenceOfTwice(view.context.signedTwice, facts.stopWriters),
    ],
    resumed: records.flatMap(resumedIn),
    hooks: hooksIn(records),
    ran: commandsOf(files.log),
  }
}

function rehearsalEvidence({ rehearsal }: Report): Evidence[] {
  if (rehearsal === undefined || rehearsal === null) return []
  const rows: EvidenceRow[] =
    'waivedBy' in rehearsal
      ? [['migrated without one', `waived by ${rehearsal.waivedBy}`]]
      : [
          ['record', rehearsal.record],
          ['digest', rehearsal.digest],
        ]
  return [{ title: 'the rehearsal', rows }]
}

function windowOf({ records, runbook }: StoredRun, facts: Partial<MigrationFacts>): Window | null {
  if (!records.some((record) => record.type === 'approval' && record.gate === 'cutover')) return null
  const seen = facts.soak ?? facts.verifyElection
  return {
    stopAtMs: facts.stopSource?.stopAtMs ?? null,
    lastBlockTimeMs: seen?.lastBlockTimeMs ?? null,
    firstBlockTimeMs: seen?.firstBlockTimeMs ?? null,
    voting: seen?.voting ?? [],
    budgetSeconds: runbook.window.budgetSeconds,
  }
}

/** In runbook order; a node that was never asked has no points. */
function heightsOf({ records, runbook }: StoredRun): NodeHeights[] {
  const kept = records.flatMap((record) => (record.type === 'heights' ? [record.nodes] : []))
  return runbook.nodes.map(({ name }) => ({
    node: name,
    points: kept.flatMap((nodes) => nodes[name] ?? []),
  }))
}

function resumedIn(record: JournalRecord): Resumed[] {
  if (record.type !== 'resumed') return []
  const { at, user, host, evhaVersion = null } = record
  return [{ at, who: `${user}@${host}`, evhaVersion }]
}

function approvalIn(record: JournalRecord): ShownApproval[] {
  if (record.type !== 'approval') return []
  const { gate, by, at, waitedMs, digest } = record
  return [{ gate, by, at, waitedMs, digest, rows: rowsIn(record.evidence) }]
}

/** Label and value, as the gate recorded them. */
function rowsIn(evidence: unknown): EvidenceRow[] {
  if (!Array.isArray(evidence)) return []
  return evidence.flatMap((row: unknown) => {
    if (!Array.isArray(row)) return []
    const [label, value] = row as readonly unknown[]
    return [[String(label), String(value)] satisfies EvidenceRow]
  })
}

function hooksIn(records: readonly JournalRecord[]): HookCall[] {
  const calls = records.flatMap((record) => (record.type === 'hook' ? [record] : []))
  return calls
    .filter((call) => call.end === null)
    .map(({ hook, at, attempt, times }) => {
      const ended = calls.find(
        (call) => call.end !== null && call.hook === hook && call.attempt === attempt && call.times === times,
      )
      const end = ended?.end ?? null
      return { hook, at, attempt, exit: end?.exit ?? null, durationMs: end?.durationMs ?? null }
    })
}
