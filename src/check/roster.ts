// Who is in the cluster, who leads, and whether blocks come. Every word of evha about that comes from here.
import { quorumOf } from '../base/quorum.ts'
import { highestHead, isIn } from '../cluster/members.ts'
import type { UnitState } from '../host/systemd/systemd.ts'
import type { NodeSpec } from '../runbook/node-spec.ts'
import { ifKnown, known, NotChecked, type Unknown } from './measured.ts'
import type { LogSummary, NodeStanding, Standing, Status } from './snapshot.ts'

/** Why a node is out. */
export type Absence =
  | 'hostLost'
  /** It signs without Raft. */
  | 'alone'
  /** A block does not fit its state. */
  | 'refuses'
  | 'stopped'
  /** Its process ends again and again. */
  | 'restarts'
  /** Its process runs, and does not answer as a member. */
  | 'silent'
  | 'cutOff'
  /** Its head stays while the chain rises. */
  | 'stuck'

export interface Seat {
  readonly spec: NodeSpec
  readonly is: 'in' | 'unknown' | Absence
  readonly status: Status | undefined
  readonly log: LogSummary | undefined
  /** Its newest known head. */
  readonly height: number | null
  /** Why `is` is unknown. */
  readonly missing?: Unknown
}

export interface Roster {
  readonly seats: readonly Seat[]
  readonly voting: readonly Seat[]
  readonly quorum: number
  /** null while that is unclear. */
  readonly leader: string | null
  /** 0 when no member answers. */
  readonly head: number
  /** A block came while evha watched. */
  readonly hasRisen: boolean
  /** null: too few hosts answer to say. */
  readonly produces: boolean | null
}

/** So many errors in a row are a loop, until a process outlives them. */
export const crashesMin = 3

export function rosterOf({ nodes, pace }: Standing): Roster {
  const quorum = quorumOf(nodes.length)
  const answering = nodes.filter(answersAsMember)
  const before = highestHead(answering.map(({ status }) => known(status)))
  const head = highestHead(answering.map((node) => ({ height: heightOf(node) })))
  const seats = nodes
    .map((node) => seatOf(node, head, head > before))
    .map((seat, _, all) => (head > before && leadsUnheard(seat, all, before) ? unheard(seat) : seat))
  const members = seats.filter((_, k) => answering.includes(nodes[k] as NodeStanding))
  const leader = leaderAmong(members, before)
  // A leader without a quorum exits, so a leader shows that members vote whose hosts evha cannot reach.
  const rests = pace.mayRest && (leader !== null || members.length >= quorum)
  return {
    seats,
    voting: seats.filter(({ is }) => is === 'in'),
    quorum,
    leader,
    head,
    hasRisen: head > before,
    produces: head > before || rests || (isSeenDown(nodes, seats, quorum) ? false : null),
  }
}

function answersAsMember({ status }: NodeStanding): boolean {
  const seen = ifKnown(status)
  return seen !== undefined && isIn(seen)
}

const heightOf = ({ status, later }: NodeStanding) =>
  ifKnown(later)?.height ?? ifKnown(status)?.height ?? null

function seatOf(node: NodeStanding, head: number, hasRisen: boolean): Seat {
  const seat = {
    spec: node.spec,
    status: ifKnown(node.status),
    log: ifKnown(node.log),
    height: heightOf(node),
  }
  try {
    return { ...seat, is: absenceOf(node, head, hasRisen) ?? 'in' }
  } catch (thrown) {
    if (!(thrown instanceof NotChecked)) throw thrown
    return { ...seat, is: 'unknown', missing: thrown.missing }
  }
}

/** Its RPC gives no answer, but its log has the newest block. A frozen leader times out with `top` as its last block. */
function leadsUnheard({ is, log, status }: Seat, all: readonly Seat[], top: number): boolean {
  const produced = log?.produced ?? 0
  const isNewest = all.every((other) => (other.log?.produced ?? 0) <= produced)
  return is === 'silent' && top > 0 && isNewest && produced >= (status?.reason === 'closed' ? top : top + 1)
}

function unheard(seat: Seat): Seat {
  const { name, rpc, unit } = seat.spec
  const missing = {
    unknown: `it leads and has just made block ${seat.log?.produced}, but its RPC on port ${rpc.port} does not answer`,
    cure: `on ${name}: look for a firewall rule that blocks that port: iptables -S. If there is none, read its log: journalctl -u ${unit} -n 50`,
  }
  return { ...seat, is: 'unknown', missing }
}

/** A follower applies a block some moments after its leader. */
const lagBlocksMax = 1

/** The log only gives a better reason for a node that is out, but a member is in only when all of it is known. */
function absenceOf(node: NodeStanding, head: number, hasRisen: boolean): Absence | null {
  const { unit, reason, height } = known(node.status)
  if (unit === null) return 'hostLost'
  if (reason === 'noRaft' && height !== null) return 'alone'
  const { refuses = null, crashes = 0 } = ifKnown(node.log) ?? {}
  if (refuses !== null && (height ?? 0) < refuses.height) return 'refuses'
  if (reason === 'unitNotRunning') return isBetweenStarts(unit, crashes) ? 'restarts' : 'stopped'
  const later = known(node.later)
  const log = ifKnown(node.log)
  if (!later.hasStayedUp || (unit.restarts > 0 && log !== undefined && isLooping(log))) return 'restarts'
  if (reason !== null) return 'silent'
  if (ifKnown(node.isCutOff) === true) return 'cutOff'
  const stays = (later.height ?? 0) <= (height ?? 0)
  if (stays && (height ?? 0) < head - (hasRisen ? lagBlocksMax : restingLagMax)) return 'stuck'
  known(node.log)
  known(node.isCutOff)
  return null
}

/** A loop passes through many states, and spends most of its time in the commands before a start: the guard waits there. */
function isBetweenStarts({ active, sub, result, restarts }: UnitState, crashes: number): boolean {
  if (active === 'failed') return crashes > 0
  if (sub === 'auto-restart') return true
  return restarts > 0 && (active === 'activating' || (active === 'deactivating' && result !== 'success'))
}

/** On a chain without a new block a member this far behind has stopped; a nearer one lacks the leader's last commit. */
export const restingLagMax = 10

export const isLooping = ({ crashes, livesMs, upMs }: LogSummary) =>
  crashes >= crashesMin && upMs < Math.min(...livesMs.slice(-crashesMin))

/**
 * Releases before April 2026 name an old leader, or none, for 10 to 148 s after an election (node.md: Health and role). So the
 * member that logged the newest block comes first, and a node that says it leads while its head stays behind does not count.
 */
function leaderAmong(members: readonly Seat[], top: number): string | null {
  const newest = Math.max(0, ...members.map(({ log }) => log?.produced ?? 0))
  if (newest > 0 && newest >= top - 1)
    return members.find(({ log }) => log?.produced === newest)?.spec.name ?? null
  const [only, ...others] = members.filter(
    ({ status, height }) => status?.isLeader && (height ?? 0) >= top - 1,
  )
  return only === undefined || others.length > 0 ? null : only.spec.name
}

/** A member that runs would follow a leader on the hosts that evha cannot see. */
function isSeenDown(nodes: readonly NodeStanding[], seats: readonly Seat[], quorum: number): boolean {
  const hasWatched = nodes.some((node) => answersAsMember(node) && 'value' in node.later)
  if (hasWatched || nodes.some(answersAsMember)) return hasWatched
  const count = (...kinds: Seat['is'][]) => seats.filter(({ is }) => kinds.includes(is)).length
  if (count('unknown', 'hostLost') < quorum) return true
  return count('unknown') < quorum && count('silent', 'restarts') > 0
}
