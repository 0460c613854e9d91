import type { Advice } from '../base/advice.ts'
import { rethrowIfStopped } from '../base/errors.ts'
import { heightOf } from '../chain/head.ts'
import { lastFatalError } from '../evnode/log/logs.ts'
import { eventsIn } from '../host/systemd/log.ts'
import type { UnitState } from '../host/systemd/systemd.ts'
import { unitStateOn } from '../host/systemd/unit-state.ts'
import { stretched } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'

/** A follower applies a block some moments after its leader; one that is this far behind is falling back. */
const behindMaxMs = 10_000
const behindMaxBlocks = 10

/** Why a member is not healthy. The first reason that holds counts. */
export type Reason =
  /** The host does not answer, or cannot show the unit. */
  | 'hostUnreachable'
  | 'unitNotRunning'
  /** How the RPC failed when it was asked for the member's role; see `Answer` and `NoRaft`. */
  | ('closed' | 'timeout' | 'refused' | 'garbled' | 'noRaft')
  /** The RPC gives the role but no head. */
  | 'noHead'
  /** Set by `markCutOff`: the member has the blocks by P2P alone. */
  | 'cutOff'

/** How a member stands at one moment. */
export interface MemberStatus {
  readonly host: Host
  /** null: the host does not answer. */
  readonly unit: UnitState | null
  readonly height: number | null
  readonly isLeader: boolean
  /** null: the member is healthy. */
  readonly reason: Reason | null
  /** Why its host did not answer. `isLost`: the login failed; otherwise the host may only be slow. `cure`: the host is up, and the login is refused. */
  readonly silence?: { readonly isLost: boolean; readonly why: string; readonly cure?: Advice }
  /** Set by `markCutOff`: why its Raft log could not be read. */
  readonly unreadRaftLog?: string
}

/** Reads the unit, then head and role where the unit is active. A failure of the host is a status, not an error. */
export async function probeMember(context: CommonContext, host: Host): Promise<MemberStatus> {
  const first = await probeOnce(context, host)
  // A member that is just closing its RPC answers like a node without Raft.
  return first.reason === 'noRaft' ? probeOnce(context, host) : first
}

async function probeOnce(context: CommonContext, host: Host): Promise<MemberStatus> {
  const silent = { host, height: null, isLeader: false }
  try {
    const unit = await unitStateOn(context, host)
    if (unit.active !== 'active') return { ...silent, unit, reason: 'unitNotRunning' }
    const [height, role] = await Promise.all([heightOf(context, host), context.rpc(host).raftNode()])
    if (role.kind !== 'ok') return { ...silent, unit, height, reason: role.kind }
    return { host, unit, height, isLeader: role.value.isLeader, reason: height === null ? 'noHead' : null }
  } catch (thrown) {
    rethrowIfStopped(thrown, context.signal)
    const { kind, message: why, advice: cure } = thrown
    const status = silentHost(host, kind === 'unreachable', why)
    return kind === 'refused' || kind === 'hostKey'
      ? { ...status, silence: { isLost: true, why, cure } }
      : status
  }
}

const silentHost = (host: Host, isLost: boolean, why: string): MemberStatus => ({
  host,
  unit: null,
  height: null,
  isLeader: false,
  reason: 'hostUnreachable',
  silence: { isLost, why },
})

/** One slow answer does not make a node absent. */
const doubtful: readonly MemberStatus['reason'][] = ['timeout', 'noHead', 'closed', 'hostUnreachable']

export async function probeTwice(context: CommonContext, host: Host): Promise<MemberStatus> {
  const first = await probeMember(context, host)
  return doubtful.includes(first.reason) ? probeMember(context, host) : first
}

/** The same, but a silent host holds up nothing for longer than this. */
export function probeWithin(context: CommonContext, host: Host, withinMs: number): Promise<MemberStatus> {
  const late = context
    .sleep(stretched(context, withinMs))
    .then(() => silentHost(host, false, 'no answer in time'))
  return Promise.race([probeTwice(context, host), late])
}

/** Probes all members at once. */
export const probeMembers = (context: CommonContext, members: readonly Host[]): Promise<MemberStatus[]> =>
  Promise.all(members.map((host) => probeMember(context, host)))

/** Its unit runs, and it answers as a member. */
export const isIn = ({ reason }: Pick<MemberStatus, 'reason'>) => reason === null

export const highestHead = (members: readonly Pick<MemberStatus, 'height'>[]): number =>
  Math.max(0, ...members.map(({ height }) => height ?? 0))

/** A member with a lower head is falling back. */
export const lowestInTime = (head: number, blockTimeMs: number): number =>
  head - Math.max(behindMaxBlocks, behindMaxMs / blockTimeMs)

/** The reason in words. For a node that runs, `check`, a wait and the healer each have their own sentence. */
export function explainStatus(
  {
    host,
    unit,
    height,
    reason,
    silence,
  }: Pick<MemberStatus, 'unit' | 'height' | 'reason' | 'silence'> & { readonly host: Pick<Host, 'spec'> },
  to: 'check' | 'wait' | 'heal',
): string {
  if (unit === null) return silence?.cure === undefined ? 'its host does not answer' : silence.why
  if (reason === 'unitNotRunning') return `${host.spec.unit} is ${unit.active}`
  if (reason === 'cutOff') return 'the leader cannot reach it over Raft: its Raft log lacks the newest blocks'
  if (to === 'heal') return height === null ? 'its RPC does not answer' : `its head stays at ${height}`
  if (to === 'wait') return `its RPC is not open yet (${reason})`
  return `its unit runs, but its RPC does not answer like a cluster member${reason === 'noHead' ? '' : ` (${reason})`}`
}

/**
 * The error that ended the last of these starts of a member's unit; '' when none has logged one. The newest start may
 * not have logged its error yet, so an earlier one counts too.
 */
export async function readLastFatalError(
  context: CommonContext,
  host: Host,
  invocations: Iterable<string>,
): Promise<string> {
  for (const invocation of [...invocations].reverse()) {
    const error = lastFatalError(await eventsIn(context, host, invocation))
    if (error !== '') return error
  }
  return ''
}
