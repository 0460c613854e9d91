import { advice, andThen, evha } from '../../base/advice.ts'
import { fundsLastMs } from '../../chain/da/outlook.ts'
import { highestHead } from '../../cluster/members.ts'
import { guardSilenceMaxMs } from '../../host/guard/guard-status.ts'
import { blocks, everyNode, type Finding } from '../../step-kit/finding.ts'
import type { ProxyStatus } from '../../traffic/proxy-socket.ts'
import { ifKnown } from '../measured.ts'
import { producingIn } from '../producing.ts'
import type { Roster, Seat } from '../roster.ts'
import type { MemberSettings, Snapshot, Standing } from '../snapshot.ts'
import { judge, judgeChain, type Verdict } from '../verdict.ts'
import { ageMs, everyMs, type Pulse, type Readings, unexpired } from './readings.ts'

/** A cluster as its watcher knows it now. null is unknown. */
export interface ClusterView {
  readonly atMs: number
  readonly state: Verdict['state']
  readonly produces: boolean | null
  readonly leader: string | null
  readonly voting: number | null
  readonly spare: number | null
  readonly members: readonly MemberView[]
  readonly blockAgeMs: number | null
  /** How many blocks are not submitted to DA. */
  readonly daLag: number | null
  readonly signedTwice: number | null
  readonly proxies: readonly { readonly name: string; readonly status: ProxyStatus }[]
  readonly verdict: Verdict | null
  readonly findings: readonly Finding[]
  /** When the inspections behind the verdict began; 0 without one. */
  readonly inspectedMs: { readonly standing: number; readonly snapshot: number }
}

export interface MemberView {
  readonly name: string
  readonly is: Seat['is']
  readonly role: 'leader' | 'follower' | 'out' | null
  readonly pulse: Pulse | null
  readonly isRising: boolean
  readonly fundsLeftMs: number | null
  readonly tokenLeftMs: number | null
  readonly guard: { readonly isUp: boolean | null; readonly actions: number; readonly said: string } | null
}

export const isOut = (is: Seat['is']): boolean => is !== 'in' && is !== 'unknown'

/** The rules of `check` over the newest standing, and over the last snapshot for all the rest. */
export function judgeReadings(standing: Standing, snapshot: Snapshot | undefined): Verdict {
  const verdict =
    snapshot === undefined
      ? judgeChain({ ...standing, chains: { unknown: 'there is no recent complete inspection' } })
      : judge({
          ...snapshot,
          ...standing,
          nodes: snapshot.nodes.map((node, k) => ({ ...node, ...standing.nodes[k] })),
        })
  return isSingle(verdict.roster) ? ofSingle(verdict, standing) : verdict
}

const isSingle = ({ seats }: Roster) =>
  seats.filter(({ is }) => is === 'alone').length === 1 &&
  seats.every(({ is }) => is === 'alone' || is === 'stopped' || is === 'hostLost')

/** After `recover` the rules of a cluster would tell the operator to stop the only sequencer. */
function ofSingle(verdict: Verdict, standing: Standing): Verdict {
  const { roster } = verdict
  const cause = blocks('no-cluster', everyNode, {
    what: 'a single sequencer runs, and no member of a cluster answers',
    why: 'no node takes over when the sequencer fails',
    cure: advice`${evha('check')}; ${andThen(evha('migrate'))}`,
    evidence: producingIn(standing, roster).says,
  })
  const hasRisen = roster.seats.some(({ height, status }) => (height ?? 0) > (status?.height ?? 0))
  const produces = hasRisen || standing.pace.mayRest
  return {
    ...verdict,
    state: 'degraded',
    roster: { ...roster, produces, seats: [] },
    findings: [cause],
    cause,
  }
}

export function viewOf(readings: Readings, nowMs: number, judged = judgeReadings): ClusterView {
  const standing = unexpired('standing', readings.standing, nowMs)
  const snapshot = unexpired('snapshot', readings.snapshot, nowMs)
  const verdict = standing === null ? null : judged(standing.value, snapshot?.value)
  const members = readings.names.map((name) =>
    memberOf(name, readings, verdict?.roster, snapshot?.value, nowMs),
  )
  const pulses = members.flatMap(({ pulse }) => pulse ?? [])
  const head = highestHead(pulses)
  const produces = producesIn(readings, members, head, verdict?.roster)
  const isCounted = verdict !== null && produces !== null && members.every(({ is }) => is !== 'unknown')
  const blockAtMs = pulses.find(({ height }) => height === head)?.blockAtMs ?? Number.NaN
  const submitted = pulses.flatMap((pulse) => pulse.submitted ?? [])
  return {
    atMs: nowMs,
    state: stateOf(verdict, produces, isCounted),
    produces,
    leader: members.find(({ role }) => role === 'leader')?.name ?? null,
    voting: isCounted ? verdict.roster.voting.length : null,
    spare: isCounted ? verdict.spare : null,
    members,
    blockAgeMs: Number.isNaN(blockAtMs) ? null : blockAgeOf(pulses, blockAtMs),
    daLag: submitted.length === 0 ? null : Math.max(0, head - Math.max(...submitted)),
    signedTwice: snapshot === null ? null : signedTwiceIn(snapshot.value),
    proxies: [...readings.proxies].flatMap(([name, reading]) => {
      const status = unexpired('proxy', reading, nowMs)?.value
      return status === undefined ? [] : [{ name, status }]
    }),
    verdict,
    findings: verdict?.findings ?? [],
    inspectedMs: { standing: standing?.beganMs ?? 0, snapshot: snapshot?.beganMs ?? 0 },
  }
}

/** As of the newest answer, because a block may have come since. */
const blockAgeOf = (pulses: readonly Pulse[], blockAtMs: number) =>
  Math.max(0, ...pulses.map(({ atMs }) => atMs - blockAtMs))

function memberOf(
  name: string,
  { pulses, pace }: Readings,
  roster: Roster | undefined,
  snapshot: Snapshot | undefined,
  nowMs: number,
): MemberView {
  const pulse = unexpired('pulse', pulses.get(name), nowMs)
  const seat = roster?.seats.find(({ spec }) => spec.name === name)?.is ?? 'unknown'
  // A pulse can put a member in doubt. Only an inspection by the rules of `check` counts it in.
  const is = seat === 'in' && pulse === null ? 'unknown' : seat
  const node = snapshot?.nodes.find(({ spec }) => spec.name === name)
  const [da, settings] = node === undefined ? [] : [ifKnown(node.da), ifKnown(node.settings)]
  const endsMs = da?.token?.endsMs ?? null
  const roseAtMs = pulse?.roseAtMs ?? null
  const role =
    roster === undefined || pulse?.role == null ? null : roster.leader === name ? 'leader' : 'follower'
  return {
    name,
    is,
    role: isOut(is) ? 'out' : role,
    pulse,
    isRising: roseAtMs !== null && ageMs(roseAtMs, nowMs) <= 2 * (everyMs.pulse + (pace?.blockTimeMs ?? 0)),
    fundsLeftMs: da === undefined ? null : fundsLastMs(da),
    tokenLeftMs: endsMs === null ? null : endsMs - nowMs,
    guard: settings === undefined ? null : guardOf(settings),
  }
}

function guardOf({
  guard: { silentMs, actions, said },
  isGuardStopped,
}: MemberSettings): MemberView['guard'] {
  return {
    isUp: !isGuardStopped && (silentMs === null ? null : silentMs <= guardSilenceMaxMs),
    actions,
    said,
  }
}

function producesIn(
  { pace, standing }: Readings,
  members: readonly MemberView[],
  head: number,
  roster: Roster | undefined,
): boolean | null {
  const top = members.filter(({ pulse }) => pulse?.height === head)
  if (roster?.produces === false) return false
  if (top.some(({ isRising }) => isRising)) return true
  if (roster?.produces !== true || top.length === 0) return null
  // Without the chain's settings a lazy chain cannot be told from one that has stopped.
  if (pace?.mayRest === true) return true
  return roster.hasRisen && top.every(({ pulse }) => (pulse?.atMs ?? 0) <= (standing?.atMs ?? 0))
    ? true
    : null
}

function stateOf(verdict: Verdict | null, produces: boolean | null, isCounted: boolean): Verdict['state'] {
  if (verdict === null || produces === null) return 'unknown'
  if (!produces) return 'down'
  return verdict.state === 'healthy' && !isCounted ? 'unknown' : verdict.state
}

/** Zero needs both comparisons: among the members, and with DA. */
function signedTwiceIn({ chains, onDa }: Snapshot): number | null {
  const [compared, read] = [ifKnown(chains), ifKnown(onDa)]
  const { size } = new Set([
    ...(compared?.differences.map(({ height }) => height) ?? []),
    ...(read?.contradicted ?? []),
    ...(read?.earlier ?? []),
  ])
  return size > 0 || (compared !== undefined && read !== undefined) ? size : null
}
