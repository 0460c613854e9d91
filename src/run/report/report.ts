import { isDriven } from '../../journal/lock.ts'
import { isSuspended, type PutAway, putAwayMark } from '../../journal/put-away.ts'
import type { JournalRecord } from '../../journal/record.ts'
import { findRun } from '../../journal/runs.ts'
import { advance, begin, type StateView, viewOf } from '../../machine/decider.ts'
import type { SeenChain } from '../../step-kit/facts.ts'
import type { ApprovalReport, Figures, Report, RunOutcome, Status, StepReport } from '../api.ts'
import { commandOn } from '../command-on.ts'
import { procedureIn } from '../procedures/procedure-in.ts'
import { cureIn, failureOfCure } from '../state/cure.ts'
import { standstillsIn } from '../state/downtimes.ts'
import { lastFailure, nextAfterAbort, nextCommand, outcomeOf } from '../state/ends.ts'
import { leftOutIn, leftOutWords } from '../state/lost-hosts.ts'
import { currentRun } from '../state/other-runs.ts'
import { eventOf, inputOf, readRun, type StoredRun, snapshotOf } from '../state/rebuild.ts'
import { rehearsedIn } from '../state/rehearsed.ts'
import { incidentsIn } from '../window/incidents.ts'
import { storedWithRunbook } from '../with-runbook.ts'
import { drillFigures, earlierDrill } from './earlier-drill.ts'
import { notesIn, usersIn } from './users.ts'
import { lastSeen } from './who-produces.ts'

/** The report of a run, from its journal alone, so that it outlives the hosts. Without `run` the newest one. */
export function reportOf(stateDir: string, run?: string): Report {
  const stored = readRun(findRun(stateDir, run))
  const view = viewOf(snapshotOf(stored))
  const { facts, signedTwice } = view.context
  const { header, records, runbook } = stored
  const ended = records.findLast((record) => record.type === 'ended')
  const procedure = procedureIn([header])
  const forks = signedTwice?.heights ?? []
  const figures = procedure.figures(facts, records)
  const { rounds } = figures
  const cure = cureIn(records)
  const leftOut = leftOutWords(leftOutIn(records), procedure, commandOn('abort', header.run, stateDir))
  const toPaste = (text: string) => storedWithRunbook(text, runbook.path, stateDir)
  return {
    run: header.run,
    chain: header.chain,
    procedure: procedure.name,
    evhaVersion: header.evhaVersion,
    outcome: outcomeNow(stateDir, stored, view),
    ok: view.outcome?.went === 'well' && forks.length === 0 && cure?.state !== 'stands',
    standIn: (facts['check'] as Partial<SeenChain> | undefined)?.standIn ?? false,
    state: view.path,
    says: view.says,
    attempt: view.context.attempt,
    startedAt: header.at,
    endedAt: ended?.at ?? null,
    ...notMeasured,
    ...figures,
    leftBehind: [...(figures.leftBehind ?? []), ...leftOut].map(toPaste),
    ...(rounds === undefined
      ? {}
      : { drill: { ...drillFigures(rounds), earlier: earlierDrill(stateDir, stored) } }),
    ...usersIn(records),
    notes: notesIn(facts, view.outcome?.went === 'back').map(toPaste),
    nodesTotal: runbook.nodes.length,
    forks,
    approvals: records.flatMap(approvalIn),
    rehearsal: namedRehearsal(records),
    standstills: standstillsIn(records),
    ...incidentsIn(records),
    producing: lastSeen(records, runbook.source.name),
    steps: stepsIn(stored),
    ...(cure === undefined ? {} : { cure }),
    failure: failureOfCure(cure) ?? lastFailure(view.context, stored.records),
    ...nextFor(stored, view, stateDir),
  }
}

const notMeasured: Figures = {
  lastOldHeight: null,
  firstClusterHeight: null,
  gapMs: null,
  ownOverheadMs: null,
  operatorWaitMs: 0,
  predictedGapMs: null,
  nodesVoting: null,
  hashContinuity: null,
  bytesSeeded: 0,
  bytesFinal: 0,
  leftBehind: [],
}

/** The next command to type. For a run that the operator put away, that is `evha report`. */
function nextFor(
  { files, records }: StoredRun,
  view: StateView,
  stateDir: string,
): { readonly putAway?: PutAway; readonly next: string } {
  const putAway = putAwayMark(files)
  if (putAway === null) return { next: nextCommand(view, files.run, stateDir) }
  if (!isSuspended(files)) return { putAway, next: commandOn('report', files.run, stateDir) }
  return { putAway, next: nextAfterAbort(procedureIn(records), view, files.run, stateDir) }
}

/** The state of a run and the next command to type. */
export function statusOf(stateDir: string, run?: string): Status {
  const stored = readRun(currentRun(stateDir, run))
  const view = viewOf(snapshotOf(stored))
  const { header, files } = stored
  return {
    run: header.run,
    chain: header.chain,
    procedure: procedureIn([header]).name,
    state: view.path,
    says: view.says,
    phase: view.phase,
    outcome: outcomeNow(stateDir, stored, view),
    attempt: view.context.attempt,
    running: isDriven(stateDir, stored.header),
    producing: lastSeen(stored.records, stored.runbook.source.name),
    failure: failureOfCure(cureIn(stored.records)) ?? lastFailure(view.context, stored.records),
    ...nextFor(stored, view, stateDir),
    dir: files.dir,
  }
}

/** A run whose process is gone without a recorded end was interrupted. */
function outcomeNow(stateDir: string, stored: StoredRun, view: StateView): RunOutcome {
  if (isSuspended(stored.files)) return 'suspended'
  const last = stored.records.at(-1)
  const driven = isDriven(stateDir, stored.header) || last?.type === 'ended'
  if (last?.type === 'ended' && last.exitCode === 130 && !view.final)
    return outcomeOf(view, view.context.failure, false)
  // A failure between two steps, such as a journal that the hosts do not take, is no event of the machine.
  if (last?.type === 'ended' && last.exitCode === 1 && view.outcome === null) return 'failed'
  return outcomeOf(view, view.context.failure, driven)
}

function namedRehearsal(records: readonly JournalRecord[]): Exclude<Report['rehearsal'], undefined> {
  const rehearsed = rehearsedIn(records)
  if (rehearsed === null || 'waivedBy' in rehearsed) return rehearsed
  return { digest: rehearsed.digest, record: rehearsed.record }
}

function approvalIn(record: JournalRecord): ApprovalReport[] {
  if (record.type !== 'approval') return []
  return [{ gate: record.gate, by: record.by, at: record.at, digest: record.digest }]
}

/** Each intent with its outcome, in the state in which it was tried. */
function stepsIn({ records, runbook }: StoredRun): StepReport[] {
  const steps: StepReport[] = []
  let snapshot = begin(inputOf(runbook), procedureIn(records).machine)
  let intent: { at: string; view: StateView } | null = null
  for (const record of records) {
    if (record.type === 'intent') intent = { at: record.at, view: viewOf(snapshot) }
    if (record.type === 'outcome' && intent !== null) {
      steps.push({
        state: intent.view.path,
        says: intent.view.says,
        attempt: record.attempt,
        startedAt: intent.at,
        durationMs: Date.parse(record.at) - Date.parse(intent.at),
        ok: record.ok,
      })
      intent = null
    }
    for (const event of eventOf(record)) snapshot = advance(snapshot, event)
  }
  return steps
}
