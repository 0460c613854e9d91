/** Where a member's process is. From `elected` on it is Raft's leader. */
const roles = [
  /** The host stays off for good. */
  'lost',
  'down',
  /** It votes, and has seen no leader yet. */
  'waiting',
  'following',
  /** A follower that has won an election, and has not begun its leader operations. */
  'elected',
  'leading',
  /** It has executed and signed the next block, and appended it to its own log. */
  'proposing',
  /** Raft has committed that block, and the store lacks it. */
  'storing',
] as const

/** `open`: an election may still commit it. `void`: a later leader did not have it. */
const tails = ['none', 'open', 'void'] as const

/** `passed`: the guard has compared, and has not removed the rule yet. */
const filters = ['on', 'passed', 'off'] as const

/** Heights count from a block that every member has on its disk. */
export interface State {
  readonly role: (typeof roles)[number]
  readonly store: number
  /** The guard's checkpoint: a power cut takes nothing up to here. */
  readonly synced: number
  /** The last committed block in its Raft log. */
  readonly log: number
  /** One more block in its log, which Raft has not committed. */
  readonly tail: (typeof tails)[number]
  /** The application's state is wrong above this height; null when it fits the store. */
  readonly wrongAbove: number | null
  readonly filter: (typeof filters)[number]
}

/** One member. Members in the same state are one object, which keeps the search fast. */
export interface Member extends State {
  readonly id: number
}

/** Two blocks let a store lack the last one, which the node can take, and the one before, which it cannot. */
export const blocksMax = 2

export const runs = ({ role }: Member): boolean => role !== 'lost' && role !== 'down'

export const leads = (member: Member): boolean =>
  runs(member) && member.role !== 'waiting' && member.role !== 'following'

/** The last block in the log as the guard reads it: the file does not say what is committed. */
export const lastInLog = ({ log, tail }: Member): number => (tail === 'none' ? log : log + 1)

/** Its next barrier would be committed, and then it signs the block above its store. */
export const maySign = ({ role, filter }: Member, one: Member, other: Member): boolean =>
  role === 'leading' && filter === 'off' && (runs(one) || runs(other))

const heights = blocksMax + 1
const codes = roles.length * tails.length * filters.length * heights ** 3 * (heights + 1)
const known = new Array<Member | undefined>(codes)
let ids = 0

/** Three ids then make a small integer, which a Map finds fastest. */
const idsMax = 1024

/** The member with a part of its state changed. */
export function changed(from: State, change: Partial<State>): Member {
  const { role = from.role, tail = from.tail, filter = from.filter, wrongAbove = from.wrongAbove } = change
  const { store = from.store, synced = from.synced, log = from.log } = change
  const kind =
    (roles.indexOf(role) * tails.length + tails.indexOf(tail)) * filters.length + filters.indexOf(filter)
  const code =
    (((kind * heights + store) * heights + synced) * heights + log) * (heights + 1) + (wrongAbove ?? heights)
  known[code] ??= { role, store, synced, log, tail, wrongAbove, filter, id: ids++ }
  if (ids > idsMax) throw new Error(`a member has more than ${idsMax} states`)
  return known[code]
}

export const fresh = changed(
  { role: 'down', store: 0, synced: 0, log: 0, tail: 'none', wrongAbove: null, filter: 'on' },
  {},
)

/** Equal for clusters that differ only in the members' names. */
export function keyOf({ id: a }: Member, { id: b }: Member, { id: c }: Member): number {
  const low = Math.min(a, b, c)
  const high = Math.max(a, b, c)
  return (high * idsMax + (a + b + c - low - high)) * idsMax + low
}

/** A `fault` is nothing that the way back to a producing chain may count on. */
export type Kind = 'fault' | 'normal'
