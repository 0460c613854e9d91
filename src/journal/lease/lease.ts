import { advice, cited, textOf, thenResume } from '../../base/advice.ts'
import { alreadyTaken } from '../../base/already-taken.ts'
import { EvhaError, type Failure, failureOf } from '../../base/errors.ts'
import { evhaRelease, newerRelease } from '../../base/release.ts'
import type { Finished } from '../../remote/remote.ts'
import type { LeaseCheck } from '../../remote/under-lease.ts'
import { realTime, type Time } from '../time.ts'
import { type Holder, leaseRefused, releaseLease, renewAnswers, takeLease } from './commands.ts'
import {
  isOver,
  type LeaseOn,
  type LeasePlace,
  type LeaseStatus,
  leaseSeconds,
  readLeases,
  standingOf,
} from './standing.ts'

const pollEveryMs = 1_000

/** A process that wants to hold a run. */
export interface LeaseRequest {
  readonly run: string
  /** The run works on a cluster, so it expects that another run has taken the chain there. */
  readonly onCluster?: boolean
  /** Claims of other runs that do not exclude this one: that of the run which made the cluster, or every one. */
  readonly ignores?: 'committedClaim' | 'anyClaim'
  /** Hosts that are known to be lost; each question to one would cost a timeout. */
  readonly without?: readonly string[]
  /** Is called with a newer evha that has changed the hosts, and throws unless this one may change them too. */
  readonly onNewer?: (release: string) => void
  /** `user@workstation`. */
  readonly by: string
  /** Identifies this hold; the caller records it before it takes the lease. */
  readonly holder: string
  /** Earlier holds of this workstation whose processes are proved dead, so that nobody has to wait for them. */
  readonly dead: readonly string[]
  /** Called when the process has to wait for a silent holder. */
  readonly waiting: (holder: Holder, seconds: number) => void
}

/** This process's hold over one run: taken on a majority of the hosts, renewed, given back. */
export class Lease {
  readonly #places: readonly LeasePlace[]
  #asked: readonly LeasePlace[]
  readonly #quorum: number
  readonly #leaseCheck: LeaseCheck
  readonly #time: Time
  /** A run replaces only some files, so it never lowers the hosts' note. */
  #release = evhaRelease

  /** `places` are connections that bypass the lease check, because taking the lease cannot wait for it. */
  constructor(places: readonly LeasePlace[], quorum: number, leaseCheck: LeaseCheck, time: Time = realTime) {
    this.#time = time
    this.#places = places
    this.#asked = places
    this.#quorum = quorum
    this.#leaseCheck = leaseCheck
  }

  /**
   * Takes the run over with a higher epoch. Every host that takes the lease refuses commands of older epochs, and none
   * of them still runs there. Throws EvhaError 'locked' when another process holds the run, 'unreachable' without a
   * majority.
   */
  async take(wanted: LeaseRequest, signal?: AbortSignal): Promise<Holder> {
    this.#asked = this.#places.filter(({ remote }) => wanted.without?.includes(remote.name) !== true)
    const before = await this.#whenOver(wanted, signal)
    const holder: Holder = {
      epoch: (before?.epoch ?? 0) + 1,
      holder: wanted.holder,
      run: wanted.run,
      by: wanted.by.replaceAll(/\s/g, '_'),
      since: new Date(this.#time.now()).toISOString(),
    }
    const from = wanted.dead.find((one) => one === before?.holder) ?? null
    const taken = await Promise.all(this.#asked.map((place) => this.#takeOn(place, holder, from, signal)))
    const whys = taken.flatMap((failure) => failure?.message ?? [])
    if (taken.length - whys.length < this.#quorum) throw notTaken(taken.length, this.#quorum, whys)
    this.#leaseCheck.held = holder
    this.#leaseCheck.readmit = (host) => this.#readmit(host, holder)
    return holder
  }

  /** Handles a host's answer to `renewLease`: a lease that was released by hand is lost. */
  heard(host: string, answer: string): void {
    if (answer === renewAnswers.released) this.#leaseCheck.lose(releasedByHand(host))
  }

  /** Gives the lease back if this process still has it; takes limited time and never fails. */
  async end(): Promise<void> {
    const { held, lost } = this.#leaseCheck
    if (held === null || lost !== null) return
    await Promise.all(
      this.#asked.map(({ remote, dir }) => remote.run(releaseLease(dir, held)).catch(() => undefined)),
    )
  }

  /** Waits until the newest hold is over and returns it; null when there was none. */
  async #whenOver(wanted: LeaseRequest, signal?: AbortSignal): Promise<Holder | null> {
    let first: LeaseStatus | null = null
    for (;;) {
      const seen = await readLeases(this.#asked, signal)
      const answered = seen.filter((one) => one.seen !== null)
      if (answered.length < this.#quorum)
        throw notTaken(
          seen.length,
          this.#quorum,
          seen.flatMap(({ why }) => why ?? []),
        )
      const newer = newerRelease(seen.map((one) => one.seen?.release))
      if (newer !== null) wanted.onNewer?.(newer)
      this.#release = newer ?? evhaRelease
      refuseTakenChain(seen, wanted)
      const standing = standingOf(seen)
      if (standing === null) return null
      const { holder } = standing
      if (isOver(standing) || wanted.dead.includes(holder.holder)) return holder
      if (first !== null && isHeardSince(first, standing)) throw heldBy(standing)
      if (first === null) wanted.waiting(holder, leaseSeconds - (standing.silentSeconds ?? 0) + 1)
      first = standing
      await this.#time.sleep(pollEveryMs, signal)
    }
  }

  /** Why the host did not accept the lease; null when it did. */
  async #takeOn(
    { remote, dir }: LeasePlace,
    holder: Holder,
    from: string | null,
    signal?: AbortSignal,
  ): Promise<Failure | null> {
    try {
      const outcome = await remote.run(takeLease(dir, holder, from, leaseSeconds, this.#release), signal)
      if (outcome.kind === 'unknown') return notInstalled('unreachable', outcome.message)
      if (outcome.exitCode === 0) return null
      return notInstalled('failed', `${remote.name}: ${whyNotTaken(outcome)}`)
    } catch (thrown) {
      return failureOf(thrown)
    }
  }

  /** Gives the lease to a host that was away, if a majority still has this holder. */
  async #readmit(host: string, held: Holder): Promise<boolean> {
    const place = this.#places.find(({ remote }) => remote.name === host)
    if (place === undefined) return false
    const seen = await readLeases(this.#places)
    const same = seen.filter((one) => one.seen?.holder?.holder === held.holder)
    if (same.length < this.#quorum) return false
    // An older hold there does not matter, because a majority has a newer one.
    const older = seen.find((one) => one.host === host)?.seen?.holder?.holder ?? null
    const failure = await this.#takeOn(place, held, older)
    if (failure !== null) throw new EvhaError(failure)
    if (!this.#asked.includes(place)) this.#asked = [...this.#asked, place]
    return true
  }
}

function whyNotTaken({ exitCode, stderr }: Finished): string {
  if (exitCode === leaseRefused.newer) return 'another process has just taken the lock'
  if (exitCode === leaseRefused.alive) return 'the holder of the lock is active again'
  return `the lock could not be taken there: ${stderr.trim().split('\n').at(-1) || 'older commands did not end'}`
}

const notInstalled = (kind: 'unreachable' | 'failed', message: string): Failure => ({
  kind,
  message,
  changedAnything: 'no',
  retryable: true,
  hint: textOf(advice`fix what the host reports, ${thenResume}`),
})

/** Compares the times of the signs of life, not the silence, which is 0 s at every look for a regular holder. */
const isHeardSince = (before: LeaseStatus, now: LeaseStatus) =>
  now.holder.holder !== before.holder.holder ||
  [...now.heardSeconds].some(([host, seconds]) => seconds > (before.heardSeconds.get(host) ?? seconds))

/**
 * A run that has claimed the source excludes every other run, and so does one that has taken the chain to a cluster. An
 * older run, interrupted before its first change, knows nothing of that and would prepare the members of a living
 * cluster again.
 */
function refuseTakenChain(
  seen: readonly LeaseOn[],
  { run, onCluster = false, ignores }: Pick<LeaseRequest, 'run' | 'onCluster' | 'ignores'>,
): void {
  for (const { host, seen: lease } of seen) {
    if (lease === null) continue
    if (!onCluster && lease.committed !== null && lease.committed !== run)
      throw alreadyTaken(host, lease.committed)
    if (lease.claim === null || lease.claim === run || ignores === 'anyClaim') continue
    if (ignores === 'committedClaim' && lease.claim === lease.committed) continue
    throw new EvhaError({
      kind: 'locked',
      message: `${host} is claimed by the run ${lease.claim}`,
      changedAnything: 'no',
      retryable: true,
      hint: advice`continue that run with ${cited('adopt', { run: lease.claim })}, which also brings it to this workstation, or end it with ${cited('abort', { run: lease.claim })}`,
    })
  }
}

const releasedByHand = (host: string): Failure => ({
  kind: 'locked',
  message: `the run was taken from this process by hand (\`evha lock release\`), according to ${host}`,
  changedAnything: 'no',
  retryable: false,
  hint: textOf(advice`${cited('lock')} shows who holds it now`),
})

function heldBy({ holder }: LeaseStatus): EvhaError {
  return new EvhaError({
    kind: 'locked',
    message: `${holder.by} holds the run ${holder.run} since ${holder.since}, epoch ${holder.epoch}, and is still active`,
    changedAnything: 'no',
    retryable: true,
    hint: advice`wait for it, or stop it there with ${cited('pause')}; ${cited('lock release')} takes the lock from a process that you cannot stop`,
  })
}

function notTaken(hosts: number, quorum: number, whys: readonly string[]): EvhaError {
  return new EvhaError({
    kind: 'unreachable',
    message: `the lock of the run could not be taken on ${quorum} of ${hosts} hosts: ${whys.join('; ')}`,
    changedAnything: 'no',
    retryable: true,
    hint: 'bring the named hosts back, then type the command again',
  })
}
