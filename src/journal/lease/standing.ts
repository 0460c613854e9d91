import { rethrowUnless } from '../../base/errors.ts'
import type { Remote } from '../../remote/remote.ts'
import { answersOf, type Enough, lateWhy } from '../answers.ts'
import { type Holder, type LeaseSeen, parseLease, readLease } from './commands.ts'

/** A host and its lease. */
export interface LeasePlace {
  readonly remote: Remote
  /** The directory of the lease on the host. */
  readonly dir: string
}

/** A holder without a sign of life for this long may be replaced. */
export const leaseSeconds = 15

/** A host's answer; `seen` is null when there was none. */
export interface LeaseOn {
  readonly host: string
  readonly seen: LeaseSeen | null
  readonly why?: string
}

/** Asks all hosts at once who holds the chain. `enough`: when silent hosts need not be waited for. */
export function readLeases(
  places: readonly LeasePlace[],
  signal?: AbortSignal,
  enough?: Enough<LeaseOn>,
): Promise<LeaseOn[]> {
  const asked = places.map((place) => readLeaseOn(place, signal))
  if (enough === undefined) return Promise.all(asked)
  const late = (index: number): LeaseOn => {
    const host = places[index]?.remote.name ?? ''
    return { host, seen: null, why: lateWhy(host) }
  }
  return answersOf(asked, late, enough)
}

async function readLeaseOn({ remote, dir }: LeasePlace, signal?: AbortSignal): Promise<LeaseOn> {
  const host = remote.name
  try {
    const outcome = await remote.run(readLease(dir), signal)
    if (outcome.kind === 'finished' && outcome.exitCode === 0)
      return { host, seen: parseLease(outcome.stdout) }
    const why = outcome.kind === 'unknown' ? outcome.message : `${host}: ${outcome.stderr.trim()}`
    return { host, seen: null, why }
  } catch (thrown) {
    rethrowUnless(thrown)
    return { host, seen: null, why: thrown.message }
  }
}

/** The state of the newest hold by all answers; null when nobody has ever held the chain. */
export interface LeaseStatus {
  readonly holder: Holder
  readonly released: boolean
  /** By the host with the latest sign of life; null when no host has had one since its boot. */
  readonly silentSeconds: number | null
  /** When each host had the last sign of life, in seconds of its own uptime. */
  readonly heardSeconds: ReadonlyMap<string, number>
}

export function standingOf(seen: readonly LeaseOn[]): LeaseStatus | null {
  const all = seen.flatMap((one) =>
    one.seen?.holder ? [{ ...one.seen, host: one.host, holder: one.seen.holder }] : [],
  )
  const epoch = Math.max(0, ...all.map(({ holder }) => holder.epoch))
  const newest = all.filter(({ holder }) => holder.epoch === epoch)
  const [first] = newest
  if (first === undefined) return null
  const heard = newest.flatMap(({ silentSeconds }) => (silentSeconds === null ? [] : [silentSeconds]))
  return {
    holder: first.holder,
    released: newest.some(({ released }) => released),
    silentSeconds: heard.length === 0 ? null : Math.min(...heard),
    heardSeconds: new Map(
      newest.flatMap(({ host, heardSeconds }) =>
        heardSeconds === null ? [] : [[host, heardSeconds] as const],
      ),
    ),
  }
}

/** True when the lease can be taken without waiting. */
export const isOver = ({ released, silentSeconds }: LeaseStatus) =>
  released || silentSeconds === null || silentSeconds > leaseSeconds
