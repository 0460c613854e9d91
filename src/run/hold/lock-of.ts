import { advice, cited } from '../../base/advice.ts'
import { EvhaError, rethrowUnless, usage } from '../../base/errors.ts'
import { chooseCopy } from '../../journal/copies/choose.ts'
import { type Holder, leaseDir, releaseLease } from '../../journal/lease/commands.ts'
import { isOver, type LeaseOn, leaseSeconds, readLeases, standingOf } from '../../journal/lease/standing.ts'
import { readLock } from '../../journal/lock.ts'
import { findRun } from '../../journal/runs.ts'
import { realTime } from '../../journal/time.ts'
import { viewOf } from '../../machine/decider.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import { type LoadedRunbook, loadRunbook, runbookFromText } from '../../runbook/load.ts'
import type { Host } from '../../step-kit/step.ts'
import { closeHosts } from '../hosts.ts'
import type { Described } from '../json/fields.ts'
import type { lockSchema } from '../json/hold.ts'
import { procedureIn } from '../procedures/procedure-in.ts'
import { readRun, snapshotOf, unsettled } from '../state/rebuild.ts'
import { realWorld } from '../world.ts'
import { enoughFor, readRunCopies } from './catch-up.ts'

/** The output of `lock --json`, and whether the hosts' journals show the run at its end. */
export type LockReport = Described<typeof lockSchema> & { readonly isFinished?: boolean }

/** Who holds a runbook's chain, by its hosts. Without a path: the runbook of the newest run here. */
export async function lockOf(
  stateDir: string,
  runbookPath: string | undefined,
  ask?: PassphraseOf,
): Promise<LockReport> {
  return withRunbook(stateDir, runbookPath, ask, (runbook, hosts) => inspect(stateDir, runbook, hosts))
}

/**
 * Takes the lease from the holder that `lock` shows. The holder's next command is refused, and the next `resume` or
 * `adopt` need not wait. Throws EvhaError 'usage' when another holder or none is found.
 */
export async function releaseLock(
  stateDir: string,
  runbookPath: string | undefined,
  name: (report: LockReport) => Promise<string>,
  ask?: PassphraseOf,
): Promise<LockReport> {
  return withRunbook(stateDir, runbookPath, ask, async (runbook, hosts) => {
    const before = await inspect(stateDir, runbook, hosts)
    const holder = standingOf(await leasesOn(hosts, runbook))?.holder
    if (holder === undefined || before.state === 'free' || before.state === 'released') return before
    const given = await name(before)
    if (given !== holder.by) throw otherHolder(given, holder)
    await Promise.all(
      hosts.map(({ spec, remote }) =>
        remote.run(releaseLease(leaseDir(spec.paths), holder)).catch(() => undefined),
      ),
    )
    const after = await inspect(stateDir, runbook, hosts)
    if (after.state === 'released') return after
    throw new EvhaError({
      kind: 'unreachable',
      message: 'evha could not release the lock on a majority of the hosts',
      changedAnything: 'unknown',
      retryable: true,
      hint: advice`${cited('lock')} shows the answer of each host; bring the hosts back, then type the command again`,
    })
  })
}

async function withRunbook<T>(
  stateDir: string,
  path: string | undefined,
  ask: PassphraseOf | undefined,
  work: (runbook: LoadedRunbook, hosts: readonly Host[]) => Promise<T>,
): Promise<T> {
  const runbook = path === undefined ? newestHere(stateDir) : loadRunbook(path)
  const hosts = await realWorld.openHosts(runbook, () => undefined, ask)
  try {
    return await work(runbook, hosts)
  } finally {
    await closeHosts(hosts)
  }
}

function newestHere(stateDir: string): LoadedRunbook {
  const { runbook } = readRun(findRun(stateDir))
  return runbookFromText(runbook.text, runbook.path)
}

/** A hold is on a majority of the hosts, so once one host has answered, silent ones are not waited for. */
const leasesOn = (hosts: readonly Host[], { quorum }: Pick<LoadedRunbook, 'quorum'>): Promise<LeaseOn[]> =>
  readLeases(
    hosts.map(({ spec, remote }) => ({ remote, dir: leaseDir(spec.paths) })),
    undefined,
    { time: realTime, isEnough: (said) => said.filter(({ seen }) => seen !== null).length >= quorum },
  )

async function inspect(
  stateDir: string,
  runbook: LoadedRunbook,
  hosts: readonly Host[],
): Promise<LockReport> {
  const seen = await leasesOn(hosts, runbook)
  const standing = standingOf(seen)
  const lock = readLock(stateDir, runbook.chain)
  const here =
    lock === undefined
      ? null
      : {
          pid: lock.owner.pid,
          user: lock.owner.user,
          since: lock.owner.since,
          alive: lock.liveness !== 'dead',
        }
  const common = { chain: runbook.chain, leaseSeconds, hosts: seen.map(saidBy), here }
  if (standing === null) return { ...common, ...nobody }
  const { holder, released, silentSeconds } = standing
  return {
    ...common,
    state: released ? 'released' : isOver(standing) ? 'silent' : 'held',
    run: holder.run,
    by: holder.by,
    since: holder.since,
    epoch: holder.epoch,
    silentSeconds,
    ...(await whereItStands(holder.run, runbook, hosts)),
  }
}

const nobody = {
  state: 'free',
  run: null,
  by: null,
  since: null,
  epoch: 0,
  silentSeconds: null,
  says: null,
  unfinished: null,
} as const

function saidBy({ host, seen, why }: LeaseOn): LockReport['hosts'][number] {
  if (seen === null) return { host, says: why ?? 'no answer' }
  const { holder, released } = seen
  if (holder === null) return { host, says: 'free' }
  return { host, says: `epoch ${holder.epoch}, ${holder.by}${released ? ', released' : ''}` }
}

/** The newest journal of the run among the hosts that answer. Throws EvhaError when their copies contradict each other. */
async function journalOn(run: string, runbook: LoadedRunbook, hosts: readonly Host[]) {
  const read = await readRunCopies(run, hosts, enoughFor(null, runbook, realTime))
  const whole = read.flatMap((copy) => (copy.kind === 'whole' ? [copy] : []))
  return chooseCopy(whole, runbook.quorum)?.content.records
}

/** The holder of the hosts' newest run, while a process drives that run or it waits unfinished; else null. */
export async function openRunOn(runbook: LoadedRunbook, hosts: readonly Host[]): Promise<Holder | null> {
  const standing = standingOf(await leasesOn(hosts, runbook))
  if (standing === null) return null
  if (!isOver(standing)) return standing.holder
  const records = await journalOn(standing.holder.run, runbook, hosts)
  return records === undefined || viewOf(snapshotOf({ records, runbook })).final ? null : standing.holder
}

async function whereItStands(
  run: string,
  runbook: LoadedRunbook,
  hosts: readonly Host[],
): Promise<Pick<LockReport, 'says' | 'unfinished' | 'isFinished'>> {
  try {
    const records = await journalOn(run, runbook, hosts)
    if (records === undefined) return { says: null, unfinished: null }
    const { says, final } = viewOf(snapshotOf({ records, runbook }))
    const name = unsettled(records)
    const step = procedureIn(records).steps[name ?? '']
    return { says, unfinished: step !== undefined && 'irreversible' in step ? name : null, isFinished: final }
  } catch (thrown) {
    rethrowUnless(thrown)
    return { says: thrown.message, unfinished: null }
  }
}

function otherHolder(given: string, holder: Holder): EvhaError {
  return usage(
    `${JSON.stringify(given)} does not hold the run: nothing was released`,
    `give the holder as shown: --holder ${holder.by}`,
  )
}
