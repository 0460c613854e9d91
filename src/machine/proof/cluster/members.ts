/** Where a member's process is. From `elected` on it is Raft's leader. */
const roles = [
  /** The host stays off for good. */
  'lost',
  /** It has no process, or one that has no role yet. */
  'down',
  'following',
  /** A follower that has won an election, and has not begun its leader operations. */
  'elected',
  'leading',
  /** It has executed and signed the next block, and appended it to its own log. */
  'proposing',
  /** Raft has committed that block, and the store lacks it. */
  'storing',
] as const

/**
 * `open`: one more block, which a leader may still commit. `void`: one more block, which a later leader did not have.
 * `proved`: no more block, and the guard has seen the last one on a quorum.
 */
const tails = ['none', 'open', 'void', 'proved'] as const

/** What the filter drops: every barrier and block, those of the present term, or nothing. */
export const holds = ['all', 'level', 'none'] as const
export type Hold = (typeof holds)[number]

/**
 * `gone-back`: its home was restored, and its host knows of a higher block. `da-unread`: its whole disk was restored, and only DA knows.
 * `state`: the guard could not roll its wrong state back.
 */
const doubts = ['none', 'gone-back', 'da-unread', 'state'] as const

/** Heights count from a block that every member has on its disk. */
export interface State {
  readonly role: (typeof roles)[number]
  readonly store: number
  /** The last committed block in its Raft log. */
  readonly log: number
  /** How its log ends after that block. */
  readonly tail: (typeof tails)[number]
  /** The application's state is wrong above this height; null when it fits the store. */
  readonly wrongAbove: number | null
  readonly hold: Hold
  readonly doubt: (typeof doubts)[number]
}

/** One member. Members in the same state are one object, which keeps the search fast. */
export interface Member extends State {
  readonly id: number
}

/** Two blocks let a store lack the last one, which the node can take, and the one before, which it cannot. */
export const blocksMax = 2

export const runs = ({ role }: Member): boolean => role !== 'lost' && role !== 'down'

export const leads = (member: Member): boolean => runs(member) && member.role !== 'following'

export const hasTail = ({ tail }: Member): boolean => tail === 'open' || tail === 'void'

/** The last block in the log as the guard reads it: the file does not say what is committed. */
export const lastInLog = (member: Member): number => member.log + Number(hasTail(member))

export const isRestored = ({ doubt }: Member): boolean => doubt === 'gone-back' || doubt === 'da-unread'

/** A wrong state ends the node at the next block. A restored member gets a leader's log first, which keeps the search small. */
export const takesBlocks = ({ store, wrongAbove, doubt }: Member): boolean =>
  doubt === 'none' && store <= (wrongAbove ?? store)

/** Its next barrier would be committed, and then it signs the block above its store. */
export const maySign = (member: Member, one: Member, other: Member): boolean =>
  member.role === 'leading' && member.hold === 'none' && !hasTail(member) && (runs(one) || runs(other))

const heights = blocksMax + 1
const codes = roles.length * tails.length * holds.length * doubts.length * heights ** 2 * (heights + 1)
const known = new Array<Member | undefined>(codes)
let ids = 0

/** Three ids then make a small integer, which a Map finds fastest. */
const idsMax = 1024

/** The member with a part of its state changed. */
export function changed(from: State, change: Partial<State>): Member {
  const { role = from.role, hold = from.hold, doubt = from.doubt, wrongAbove = from.wrongAbove } = change
  const { store = from.store, log = from.log, tail: end = from.tail } = change
  // The proof matters only while the store lacks that block.
  const tail = end === 'proved' && store >= log ? 'none' : end
  const process = roles.indexOf(role) * holds.length + holds.indexOf(hold)
  const kind = (process * tails.length + tails.indexOf(tail)) * doubts.length + doubts.indexOf(doubt)
  const code = ((kind * heights + store) * heights + log) * (heights + 1) + (wrongAbove ?? heights)
  known[code] ??= { role, store, log, tail, wrongAbove, hold, doubt, id: ids++ }
  if (ids > idsMax) throw new Error(`a member has more than ${idsMax} states`)
  return known[code]
}

export const fresh = changed(
  { role: 'down', store: 0, log: 0, tail: 'none', wrongAbove: null, hold: 'all', doubt: 'none' },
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
