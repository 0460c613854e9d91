// When a fault explains what a guard did (docs/dev/tests.md: What the guards did).
import type { Fault } from './faults.ts'
import type { Event } from './guard-actions.ts'

/** A cluster has this long to heal, so a fault explains no later action. */
export const healsWithinMs = 180_000
/** A guard tells of a submission only when DA has answered, which may be after the members have read it. */
const toldWithinMs = 10_000
/** A leader that has been ended or replaced logs the loss of its lead within this time. */
const endsWithinMs = 30_000

interface Period {
  readonly fromMs: number
  readonly toMs: number
}

/** By `toMs`, every member had included a block that was made after `fromMs`. */
export type Recovery = Period

export interface Judged {
  readonly unexplained: readonly Event[]
  /** What no injected fault explains, and is put down to the measured overload of the machine. */
  readonly overload: readonly Event[]
}

/** The guard's reasons that a process can give by getting no processor or disk for some seconds. */
const hangs = /hangs|does not answer|has made no block|has not begun|store stays at block/

function explains({ fromMs, toMs }: Fault, atMs: number, recoveries: readonly Recovery[]): boolean {
  if (atMs < fromMs) return false
  if (toMs === undefined) return true
  const isHealed = recoveries.some((one) => one.fromMs >= toMs && one.toMs + toldWithinMs < atMs)
  return atMs <= toMs + healsWithinMs && !isHealed
}

/**
 * `events` are oldest first. An overloaded machine is a fault that nobody injects. It shows as a lost lead that no guard
 * caused, or as a hang. Only one hang is believed, because a wrong rule for hangs strikes again. Neither is believed
 * unless overload was measured just before it.
 */
export function judgeActions(
  events: readonly Event[],
  faults: readonly Fault[],
  recoveries: readonly Recovery[],
  overloaded: readonly Period[],
): Judged {
  const [unexplained, overload]: [Event[], Event[]] = [[], []]
  const isByGuard = ({ host, atMs }: Event) =>
    events.some(
      (one) =>
        (one.kind === 'restart' || one.kind === 'hand-over') &&
        one.host === host &&
        one.atMs <= atMs &&
        atMs - one.atMs <= endsWithinMs,
    )
  for (const event of events) {
    const { kind, atMs, said } = event
    const causes = [
      ...faults,
      ...overload.map((one) => ({ what: one.said, fromMs: one.atMs, toMs: one.atMs })),
    ]
    if (causes.some((cause) => explains(cause, atMs, recoveries))) continue
    if (kind === 'lost lead' && isByGuard(event)) continue
    const isFirstHang =
      kind === 'restart' && hangs.test(said) && !overload.some((one) => one.kind === 'restart')
    const wasOverloaded = overloaded.some(({ fromMs, toMs }) => fromMs <= atMs && atMs - toMs <= endsWithinMs)
    if ((kind === 'lost lead' || isFirstHang) && wasOverloaded) overload.push(event)
    else unexplained.push(event)
  }
  // A starved leader is the last to notice the election, in which a guard may have ended a stale successor.
  const isOfElection = ({ kind, said, atMs }: Event) =>
    kind === 'restart' &&
    !said.includes('DA-included') &&
    overload.some((one) => one.atMs >= atMs && one.atMs - atMs <= endsWithinMs)
  return { unexplained: unexplained.filter((one) => !isOfElection(one)), overload }
}
