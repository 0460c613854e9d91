import { randomBytes } from 'node:crypto'
import { advice, evha } from '../../base/advice.ts'
import { EvhaError, failureOf } from '../../base/errors.ts'
import type { Gate, WindowPart } from '../../base/names.ts'
import { evhaRelease } from '../../base/release.ts'
import { lastWordsIn } from '../../evnode/log/last-words.ts'
import { lastLogOf } from '../../host/systemd/systemd.ts'
import { whoDrives } from '../../host/who.ts'
import { markPutAway } from '../../journal/put-away.ts'
import type { JournalRecord } from '../../journal/record.ts'
import { findRun, listRuns } from '../../journal/runs.ts'
import { viewOf } from '../../machine/decider.ts'
import type { DriveOptions, RunEnd } from '../../run/api.ts'
import { realClock } from '../../run/clock.ts'
import { resumeRun, rollbackRun, startRun } from '../../run/drive/drive.ts'
import { graphHash } from '../../run/graph-hash.ts'
import { closeHosts, openHosts } from '../../run/hosts.ts'
import { migration } from '../../run/procedures/migrate.ts'
import { reportOf } from '../../run/report/report.ts'
import { unfinished } from '../../run/state/other-runs.ts'
import { readRun, snapshotOf, windowDeadline } from '../../run/state/rebuild.ts'
import {
  type RehearsalRecord,
  type Subject,
  spreadOf,
  subjectDigest,
} from '../../run/state/rehearsal-record.ts'
import { ofNoRun, stepContext } from '../../run/state/step-context.ts'
import { subjectOf } from '../../run/state/subject.ts'
import { withoutRun } from '../../run/state/without-run.ts'
import { replayPacesIn, windowsIn } from '../../run/window/seen-windows.ts'
import { type LoadedRunbook, loadRunbook } from '../../runbook/load.ts'
import type { risks } from '../../step-kit/risk.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { MigrationFacts, MigrationSteps } from '../../steps/migrate/facts.ts'
import { killLeader, type RehearsedFailover } from '../../steps/migrate/rehearse/failover.ts'
import { steps as realSteps } from '../../steps/migrate/steps.ts'
import type { Sent, Users } from './users.ts'
import { underUsers } from './users.ts'

/** A throwaway chain that runs. */
export interface Staged {
  /** Its runbook. */
  readonly path: string
  /** What production has, and this chain lacks. */
  readonly leftOut?: readonly string[]
  /** Present when evha can send transactions. */
  readonly users?: Users
}

/** The place of a rehearsal. */
export interface Stage {
  readonly on: 'lab' | 'staging'
  /** The hosts of a staging runbook stay for the operator to inspect. */
  readonly staysAfterFailure: boolean
  up(): Promise<Staged>
  /** Removes everything that `up` made. */
  down(): Promise<void>
}

/** Receives the title of each part of the rehearsal. */
export type OnSection = (title: string) => void

/** The measurements of one pass through the rehearsal. */
interface RehearsalMeasurements {
  run: string
  subject: Subject | null
  standIn: boolean
  chain: string
  runbook: string
  records: readonly JournalRecord[]
  overrunMs: number | null
  failover: RehearsedFailover | null
  gapMs: number | null
  rollbackMs: number | null
  seededBytes: number
  signedTwice: readonly number[]
  leftOut: readonly string[]
  users: Sent
}

/**
 * Runs the whole migration on a stage `times` over: a cutover with an injected overrun and the automatic return, the
 * migration again, the death of the leader, and the rollback. Errors in it go into the record and are never thrown.
 */
export async function rehearse(
  stage: Stage,
  options: DriveOptions,
  times: number,
  tell: OnSection,
): Promise<RehearsalRecord> {
  const seen: RehearsalMeasurements[] = []
  let failure: string | null = null
  for (let time = 1; time <= times && failure === null; time++) {
    const one = nothingSeen(seen[0]?.users)
    seen.push(one)
    try {
      let part = 0
      const begins = (title: string) =>
        tell(`rehearsal${times === 1 ? '' : ` ${time} of ${times}`}, part ${++part} of 6: ${title}`)
      begins(`a throwaway chain on ${stage.on === 'lab' ? 'an embedded lab' : 'the staging hosts'}`)
      await once(await stage.up(), options, one, begins)
      begins('the clean-up')
      await stage.down()
    } catch (thrown) {
      failure = failureOf(thrown).message
      if (stage.staysAfterFailure) break
      failure += await lastWordsOfSequencer(one.runbook, options)
      await stage.down().catch((again: unknown) => {
        failure += `; ${failureOf(again).message}`
      })
      putAway(one.chain, options.stateDir)
    }
  }
  return recordOf(stage.on, seen, failure)
}

/** The clean-up removes the nodes before the operator can look. '' without a node, or after an interruption. */
async function lastWordsOfSequencer(path: string, { passphraseOf, stopNow }: DriveOptions): Promise<string> {
  if (path === '' || stopNow.aborted) return ''
  return withoutRun(loadRunbook(path), { ask: passphraseOf, signal: stopNow }, async (context) => {
    const { source } = context
    const log = await runOk(context, source, lastLogOf(source.spec.unit, lastLogLines))
    return `. Of ${source.spec.name}, ${lastWordsIn(log)}`
  }).catch(() => '')
}

/** The usage that the node prints after an error has a hundred lines. */
const lastLogLines = 200

/** `evha status` and `evha abort` would take an unfinished run of a chain that is gone for the one that matters. */
function putAway(chain: string, stateDir: string): void {
  const mark = { at: new Date(realClock.now()).toISOString(), by: whoDrives() }
  for (const files of listRuns(stateDir))
    if (files.chain === chain && unfinished(files) !== null) markPutAway(files, mark)
}

const nothingSeen = (users: Sent = { sent: 0, refused: 0, lost: 0 }): RehearsalMeasurements => ({
  run: '',
  subject: null,
  standIn: false,
  chain: '',
  runbook: '',
  records: [],
  overrunMs: null,
  failover: null,
  gapMs: null,
  rollbackMs: null,
  seededBytes: 0,
  signedTwice: [],
  leftOut: [],
  users,
})

/** The parts in which users send, by the end of their run. */
const usedParts = {
  returned: 'the cutover that returns to the old sequencer',
  migrated: 'the migration',
  rolledBack: 'the failover or the rollback',
} as const

async function once(
  { path: runbookPath, leftOut = [], users }: Staged,
  options: DriveOptions,
  seen: RehearsalMeasurements,
  tell: OnSection,
): Promise<void> {
  const runbook = loadRunbook(runbookPath)
  if (!runbook.staging) throw new Error('a stage gives a runbook that is marked staging')
  seen.chain = runbook.chain
  seen.runbook = runbookPath
  seen.leftOut = leftOut
  const accepted = new Set<string>()
  const runs = (outcome: keyof typeof usedParts, sentence: string, drive: () => Promise<RunEnd>) => {
    const work = async () => {
      const end = await drive()
      seen.run = end.run
      read(seen, options.stateDir)
      mustEnd(end, outcome, sentence)
    }
    if (users === undefined) return work()
    return underUsers(users, { accepted, count: seen.users, part: usedParts[outcome] }, options.stopNow, work)
  }
  const confirmed = (...gates: (Gate | (typeof risks)[number])[]): DriveOptions => ({
    ...options,
    confirms: new Map(gates.map((gate) => [gate, runbook.chain])),
    approver: { ask: () => Promise.resolve('later') },
  })

  tell('a cutover that exceeds its downtime budget, and returns to the old sequencer')
  const unplanned = 'the cutover that exceeds its budget did not end as planned'
  await runs('returned', unplanned, async () => {
    const end = await startRun(migration, runbookPath, confirmed('cutover', 'commit', 'queue'), overrunning)
    // A stop that has failed leads back too.
    const { records } = readRun(findRun(options.stateDir, end.run))
    return endOfStep(records, 'stopSource') === null && end.outcome === 'returned'
      ? { ...end, outcome: 'failed' }
      : end
  })
  seen.overrunMs = returnedAfter(seen.records, runbook.window.budgetSeconds)
  tell('the migration')
  await runs('migrated', 'the migration did not finish', () =>
    resumeRun(seen.run, confirmed('cutover', 'commit', 'queue')),
  )
  // A killed leader loses its last transactions, so nobody sends here.
  tell('a failover: the leader is killed')
  seen.failover = await failOver(runbook, seen.run, options)
  tell('the rollback to the single sequencer')
  await runs('rolledBack', 'the rollback did not finish', () =>
    rollbackRun(seen.run, confirmed('rollback', 'finality')),
  )
  seen.rollbackMs = rolledBackAfter(seen.records)
  if (seen.signedTwice.length > 0) throw failed(`heights were signed twice: ${seen.signedTwice.join(', ')}`)
}

/** The real steps, except one that does nothing until the budget is spent. */
const overrunning: MigrationSteps = {
  ...realSteps,
  finalSync: {
    ...realSteps.finalSync,
    apply: async (context) => {
      context.tell('rehearsal: this cutover waits on purpose until its downtime budget is used up')
      const deadlineMs = context.windowDeadlineMs
      if (deadlineMs === null) throw new Error('the window has no deadline')
      await context.sleep(Math.max(0, deadlineMs - context.now()) + 60_000)
      throw new Error('the budget did not end the window')
    },
  },
}

async function failOver(
  runbook: LoadedRunbook,
  run: string,
  options: DriveOptions,
): Promise<RehearsedFailover> {
  const stored = readRun(findRun(options.stateDir, run))
  const hosts = await openHosts(runbook, () => undefined, options.passphraseOf)
  try {
    return await killLeader(
      stepContext({
        run,
        runbook,
        hosts,
        machine: viewOf(snapshotOf(stored)).context,
        windowDeadlineMs: null,
        ...ofNoRun,
        signal: options.stopNow,
        tell: (text) => options.observer.progress(text),
        passing: () => undefined,
        sawHeight: () => undefined,
      }),
    )
  } finally {
    await closeHosts(hosts)
  }
}

/** The measurements in the run's journal so far. */
function read(seen: RehearsalMeasurements, stateDir: string): void {
  const stored = readRun(findRun(stateDir, seen.run))
  const facts = viewOf(snapshotOf(stored)).context.facts as Partial<MigrationFacts>
  const report = reportOf(stateDir, seen.run)
  seen.records = stored.records
  if (report.gapMs !== null) seen.gapMs = report.gapMs - report.operatorWaitMs
  seen.seededBytes = Math.max(seen.seededBytes, report.bytesSeeded)
  seen.signedTwice = report.forks
  const { check } = facts
  if (check === undefined) return
  seen.standIn = check.standIn
  seen.subject = subjectOf(stored.runbook, check)
}

function returnedAfter(records: readonly JournalRecord[], budgetSeconds: number): number | null {
  const spentMs = windowDeadline(records, budgetSeconds)
  const atMs = endOfStep(records, 'seeBlock')
  return spentMs === null || atMs === null ? null : atMs - spentMs
}

function rolledBackAfter(records: readonly JournalRecord[]): number | null {
  const approved = records.findLast((record) => record.type === 'approval' && record.gate === 'rollback')
  const atMs = endOfStep(records, 'seeSingleBlock')
  return approved === undefined || atMs === null ? null : atMs - Date.parse(approved.at)
}

function endOfStep(records: readonly JournalRecord[], step: string): number | null {
  const found = records.findLast((record) => record.type === 'outcome' && record.step === step && record.ok)
  return found === undefined ? null : Date.parse(found.at)
}

function mustEnd(end: RunEnd, outcome: RunEnd['outcome'], sentence: string): void {
  if (end.outcome === outcome) return
  const why = end.failure === null ? `it ended as ${end.outcome}` : end.failure.message
  const nextStep = end.failure === null ? '' : `. In a migration the next step would be: ${end.failure.hint}`
  throw failed(`${sentence}: ${why} (run ${end.run})${nextStep}`)
}

function recordOf(
  on: Stage['on'],
  seen: readonly RehearsalMeasurements[],
  failure: string | null,
): RehearsalRecord {
  const at = new Date(realClock.now()).toISOString()
  const [first = nothingSeen()] = seen
  const of = (value: (one: RehearsalMeasurements) => number | null | undefined) =>
    spreadOf(seen.flatMap((one) => value(one) ?? []))
  const subject = first.subject ?? {
    binarySha256: '',
    settingsSha256: '',
    timing: '',
    nodes: 0,
    evhaVersion: evhaRelease,
    graphHash: graphHash(migration),
  }
  const windows = seen.flatMap((one) => windowsIn(one.records))
  const names = [...new Set(windows.flatMap((one) => Object.keys(one) as WindowPart[]))]
  const parts = names.flatMap((name) => {
    const spread = spreadOf(windows.flatMap((one) => one[name] ?? []))
    return spread === null ? [] : [[name, spread] as const]
  })
  const paces = seen.flatMap((one) => replayPacesIn(one.records))
  return {
    version: 1,
    id: `rehearsal-${at.replaceAll(/[-:]|\.\d+Z/g, '')}-${randomBytes(2).toString('hex')}`,
    at,
    ok: failure === null,
    on,
    standIn: first.standIn,
    chain: first.chain,
    runbook: first.runbook,
    runs: seen.flatMap(({ run }) => (run === '' ? [] : [run])),
    subject,
    digest: subjectDigest(subject),
    parts: Object.fromEntries(parts),
    gap: of(({ gapMs }) => gapMs),
    overrun: of(({ overrunMs }) => overrunMs),
    failover: of(({ failover }) => failover?.gapMs),
    allVoting: of(({ failover }) => failover?.allVotingMs),
    rollback: of(({ rollbackMs }) => rollbackMs),
    ...(paces.length === 0 ? {} : { replayMsPerBlock: Math.round(Math.max(...paces)) }),
    ...(first.failover?.buildProved ? { buildProved: true } : {}),
    seededBytes: Math.max(0, ...seen.map(({ seededBytes }) => seededBytes)),
    signedTwice: [...new Set(seen.flatMap(({ signedTwice }) => signedTwice))],
    ...(first.users.sent === 0 ? {} : { users: first.users }),
    ...(first.leftOut.length === 0 ? {} : { leftOut: [...first.leftOut] }),
    failure,
  }
}

const failed = (message: string) =>
  new EvhaError({
    kind: 'failed',
    message,
    changedAnything: 'yes',
    retryable: true,
    hint: advice`${evha('report', { run: 'RUN' })} shows more about the run named above`,
  })
