import { advice, cited } from '../../base/advice.ts'
import { EvhaError, rethrowUnless } from '../../base/errors.ts'
import type { Enough } from '../../journal/answers.ts'
import { type Copy, chooseCopy, epochOf, sharedLines } from '../../journal/copies/choose.ts'
import { listCopies } from '../../journal/copies/commands.ts'
import { mustBeMajority, type ReadCopy, readCopies } from '../../journal/copies/read.ts'
import { openJournal, supersedeJournal } from '../../journal/journal.ts'
import { leaseDir } from '../../journal/lease/commands.ts'
import { readLeases } from '../../journal/lease/standing.ts'
import type { JournalRecord } from '../../journal/record.ts'
import type { Time } from '../../journal/time.ts'
import { viewOf } from '../../machine/decider.ts'
import { stepsIn } from '../../machine/graph.ts'
import type { LoadedRunbook } from '../../runbook/load.ts'
import type { Host } from '../../step-kit/step.ts'
import type { Clock } from '../clock.ts'
import { commandOn } from '../command-on.ts'
import { procedureIn } from '../procedures/procedure-in.ts'
import { type OpenRun, refuseForeignJournal } from '../state/open-run.ts'
import { snapshotOf } from '../state/rebuild.ts'
import { hostsNeeded, runDirOn } from './run-lease.ts'

/** The run as the hosts know it, and how much of it each host had already. */
export interface CaughtUp {
  readonly run: OpenRun
  /** Lines of the run's journal on each host, by its name. */
  readonly known: ReadonlyMap<string, number>
}

/**
 * Compares this journal with those of a majority of the hosts, which must include the source before the commit. A copy
 * with a higher epoch, or a longer one, replaces the journal here, which is kept beside it. Throws EvhaError
 * 'contradiction' or 'unreachable' before it changes anything.
 */
export async function catchUp(
  run: OpenRun,
  hosts: readonly Host[],
  tell: (text: string) => void,
  clock: Clock,
  isAbort = false,
): Promise<CaughtUp> {
  const startedMs = clock.now()
  const here: Copy = { host: null, content: run.journal }
  const read = await readRunCopies(run.files.run, hosts, enoughFor(here, run.runbook, clock, isAbort))
  const chosen = chosenOf(read, here, run.runbook, isAbort) ?? here
  await refuseForgotten(run, hosts, read)
  for (const copy of read)
    if (copy.kind === 'damaged')
      tell(`${copy.why}; evha replaces it with an intact copy, and keeps the damaged file beside it`)
  const next =
    chosen.content.lines.at(-1) === here.content.lines.at(-1) ? run : supersede(run, chosen, tell, clock)
  const { says } = viewOf(snapshotOf({ records: next.journal.records, runbook: next.runbook }))
  const seconds = ((clock.now() - startedMs) / 1_000).toFixed(1)
  const told = read.filter(({ kind }) => kind === 'whole').length
  tell(`read the journal and ${told} copies on the hosts in ${seconds} s. The run is at: ${says}`)
  return { run: next, known: knownOf(read, next.journal.lines) }
}

export const readRunCopies = (run: string, hosts: readonly Host[], enough?: Enough<ReadCopy>) =>
  readCopies(
    run,
    hosts.map(({ spec, remote }) => ({ remote, dir: runDirOn(spec, run) })),
    enough,
  )

/** The runs of which a host keeps a journal; none when it does not answer. */
export async function runsOn({ spec, remote }: Host): Promise<string[]> {
  try {
    const outcome = await remote.run(listCopies(runDirOn(spec, '').replace(/\/$/, '')))
    return outcome.kind === 'finished' && outcome.exitCode === 0
      ? outcome.stdout.split('\n').filter(Boolean)
      : []
  } catch (thrown) {
    rethrowUnless(thrown)
    return []
  }
}

/** Enough answers to know the state of the run: a copy can be chosen, and at least one host knows the run. */
export const enoughFor = (
  here: Copy | null,
  runbook: ChosenFor,
  time: Time,
  isAbort = false,
): Enough<ReadCopy> => ({
  time,
  isEnough: (read) => {
    if (read.every(({ kind }) => kind !== 'whole')) return false
    try {
      return chosenOf(read, here, runbook, isAbort) !== null
    } catch (thrown) {
      rethrowUnless(thrown)
      return false
    }
  },
})

type ChosenFor = Pick<LoadedRunbook, 'quorum' | 'source' | 'chain' | 'nodes'>

/** The copy from which the run continues; null if absent. Throws when too few hosts answered. */
export function chosenOf(
  read: readonly ReadCopy[],
  here: Copy | null,
  runbook: ChosenFor,
  isAbort = false,
): Copy | null {
  const whole = read.flatMap((copy): Copy[] => (copy.kind === 'whole' ? [copy] : []))
  const copies = here === null ? whole : [here, ...whole]
  const needs = (copy: Copy | null = null) =>
    copy === null ? runbook.quorum : hostsNeeded(copy.content.records, runbook, isAbort)
  mustBeMajority(read, needs(copies[0]), [])
  const chosen = chooseCopy(copies, runbook.quorum)
  // A host may know that the run got further, and then more hosts are needed.
  const quorum = needs(chosen)
  mustBeMajority(read, quorum, [])
  if (chosen !== null && needsSource(chosen.content.records, runbook))
    mustBeMajority(read, quorum, [runbook.source.name])
  return chosen
}

/**
 * A majority had this run before it changed the first host, and only the last step of an abort removes it. When no host
 * that answers knows the run, it was ended elsewhere, and a continuation would begin it again on old evidence.
 */
async function refuseForgotten(
  { files, journal, stateDir, procedure: { machine } }: OpenRun,
  hosts: readonly Host[],
  read: readonly ReadCopy[],
): Promise<void> {
  if (read.some(({ kind }) => kind === 'whole' || kind === 'damaged')) return
  const steps = journal.records.flatMap((record) => (record.type === 'intent' ? [record.step] : []))
  if (stepsIn(machine, 'leaves-hosts').includes(steps.at(-1) ?? '')) return
  const inspections = stepsIn(machine, 'untouched')
  if (
    steps.every((step) => inspections.includes(step)) &&
    !(await hasLostItsLease(files.run, journal.records, hosts))
  )
    return
  throw new EvhaError({
    kind: 'contradiction',
    message: `no host knows the run ${files.run} any more: it was ended from another workstation or by \`evha recover\`, or evha's directory was removed there by hand`,
    changedAnything: 'no',
    retryable: false,
    hint: advice`check with ${cited('check', { runbook: null })} what runs; then put this run away, \`${commandOn('put-away', files.run, stateDir)}\`, and begin again with ${cited('migrate')}`,
  })
}

/**
 * True when this run held its hosts and none that answers has its lease any more. A process that was killed before the
 * first copy leaves the lease; another workstation that ended the run has removed it with the copies.
 */
async function hasLostItsLease(
  run: string,
  records: readonly JournalRecord[],
  hosts: readonly Host[],
): Promise<boolean> {
  if (epochOf(records) === 0) return false
  const leases = await readLeases(hosts.map(({ spec, remote }) => ({ remote, dir: leaseDir(spec.paths) })))
  return leases.every(({ seen }) => seen?.holder?.run !== run)
}

function needsSource(
  records: readonly JournalRecord[],
  runbook: Pick<LoadedRunbook, 'source' | 'chain' | 'nodes'>,
): boolean {
  return procedureIn(records).needsSource?.(viewOf(snapshotOf({ records, runbook })).context) === true
}

function supersede(run: OpenRun, chosen: Copy, tell: (text: string) => void, { now }: Clock): OpenRun {
  const shared = sharedLines(chosen, { host: null, content: run.journal })
  const [ours, theirs] = [epochOf(run.journal.records), epochOf(chosen.content.records)]
  const more = chosen.content.lines.length - shared
  const aside = run.journal.records.length - shared
  run.journal.close()
  const kept = supersedeJournal(run.files.dir, chosen.content.lines, aside > 0)
  const why =
    theirs > ours
      ? `epoch ${theirs} is newer than ${ours}`
      : 'it is longer than this one, or a majority has it'
  const what =
    kept === null
      ? 'evha adds them here'
      : `evha uses that journal, and moves ${aside} local records to ${kept}`
  tell(`the journal on ${chosen.host} has ${more} records that are not here (${why}): ${what}`)
  const journal = openJournal(run.files.dir, { now })
  refuseForeignJournal(run.files, journal.header, run.runbook)
  return { ...run, journal }
}

function knownOf(read: readonly ReadCopy[], lines: readonly string[]): Map<string, number> {
  return new Map(
    read.flatMap((copy) => {
      if (copy.kind !== 'whole') return []
      const has = copy.content.lines.length
      // A copy with an incomplete end is written again as a whole.
      const follows = copy.content.torn.length === 0 && copy.content.lines.at(-1) === lines[has - 1]
      return follows && !copy.content.newlineMissing ? [[copy.host, has] as const] : []
    }),
  )
}
