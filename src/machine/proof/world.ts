import type { Decision } from '../../base/names.ts'
import { quorumOf } from '../../base/quorum.ts'

/** The acting run: this one, or another operator's on the same chain. */
export type Run = 'this' | 'other'

/**
 * The hosts, reduced to what can cause two writers, a lost block or a stopped chain. A host that does not answer keeps
 * what it has and counts as one that may run.
 */
export interface World {
  /** The decision file on the source, which is the one arbiter. */
  readonly decision: Decision | 'absent'
  readonly decisionOf: Run | null
  /** The decision belongs to an earlier attempt. */
  readonly stale: boolean
  /** The run that has claimed the source. */
  readonly claim: Run | null
  /** The drop-in is in force, so the source's unit requires its permit. */
  readonly asserts: boolean
  /** The source's permit for single mode; without it the source is fenced. */
  readonly permit: boolean
  /**
   * The source's key is in its place. While it is set aside, no node that starts there can sign, through its unit or
   * not.
   */
  readonly key: boolean
  /** The source's unit: the single sequencer's or a member's. */
  readonly unit: 'single' | 'member'
  /** The source's permit for Raft mode. */
  readonly memberPermit: boolean
  readonly process: 'none' | 'single' | 'member'
  /** A process of evha holds the source's store lock. */
  readonly storeLocked: boolean
  /** How many peers may run Raft without a permit of this attempt: not stopped yet, or out of reach before. */
  readonly lingering: number
  /** How many peers have a permit that a reboot removes. */
  readonly warm: number
  /** How many peers have a durable permit. */
  readonly durable: number
  /** How many peers a rollback has stopped, and whose dead-man switches would start them again. */
  readonly kept: number
  /** The final pass came after the last block. */
  readonly synced: boolean
  /** The stores were compared and are equal. */
  readonly proved: boolean
  /** The source's dead-man waits for its deadline, or is at work. */
  readonly armed: boolean
  /** The dead-man has read "returned" and has yet to unfence and start the source; it checks nothing more. */
  readonly returning: boolean
  /** The dead-man has read "committed" and makes the source a member of the cluster; it checks nothing more. */
  readonly joining: boolean
  /** The dead-man of at least one peer waits for its deadline, or is at work. */
  readonly peersArmed: boolean
  /** The commit was made, and no rollback has taken it back. */
  readonly committed: boolean
}

/** The number of nodes, and the size of a quorum. */
export interface Size {
  readonly nodes: number
  readonly quorum: number
}

export const sizeOf = (nodes: number): Size => ({ nodes, quorum: quorumOf(nodes) })

/** A live single sequencer before any change by evha. */
export const untouched: World = {
  decision: 'absent',
  decisionOf: null,
  stale: false,
  claim: null,
  asserts: false,
  permit: false,
  key: true,
  unit: 'single',
  memberPermit: false,
  process: 'single',
  storeLocked: false,
  lingering: 0,
  warm: 0,
  durable: 0,
  kept: 0,
  synced: false,
  proved: false,
  armed: false,
  returning: false,
  joining: false,
  peersArmed: false,
  committed: false,
}

/** How many members run Raft, or would after a power cycle, a manual start, or through their dead-man switch. */
export const mayRunRaft = (world: World): number =>
  world.lingering + world.warm + world.durable + world.kept + (sourceMayJoin(world) ? 1 : 0)

/** The source runs as a member, or would after a power cycle or a manual start. */
const sourceMayJoin = ({ process, unit, memberPermit }: World) =>
  process === 'member' || (unit === 'member' && memberPermit)

/** True while a node signs blocks. A node that may run, because nobody saw it stop, does not count. */
export const produces = ({ process, warm, durable }: World, { quorum }: Size): boolean =>
  process === 'single' || warm + durable + (process === 'member' ? 1 : 0) >= quorum

/** The single sequencer runs, or would after a power cycle or a manual start, through its unit or not. */
export const mayRunSingle = (world: World): boolean =>
  world.process === 'single' || canStartSingle(world) || canStartPastUnit(world)

/** Through its unit: neither the fence nor the store lock prevents it. */
export const canStartSingle = ({ process, unit, storeLocked, key, asserts, permit }: World): boolean =>
  process !== 'member' && unit === 'single' && !storeLocked && key && (!asserts || permit)

/** Through its unit, as a member of the cluster. */
export const canStartMember = ({ process, unit, storeLocked, key, memberPermit }: World): boolean =>
  process !== 'single' && unit === 'member' && !storeLocked && key && memberPermit

/**
 * Through a cron line, a container or a manual start: it needs no permit, but a locked store or a missing key prevents
 * it.
 */
export const canStartPastUnit = ({ process, unit, storeLocked, key }: World): boolean =>
  process === 'none' && unit === 'single' && !storeLocked && key

/** The source's dead-man is armed and has not begun to act, so it would undo a stop of the chain. */
export const waits = ({ armed, returning, joining }: World) => armed && !returning && !joining

/** Rollback's rule: n - q + 1 members are forbidden, so fewer than a quorum are left. */
export const quorumForbidden = (world: World, size: Size): boolean =>
  size.nodes - mayRunRaft(world) >= size.nodes - size.quorum + 1

/** The world with these changes; when the source produces, the copies become old. */
export function after(world: World, changes: Partial<World>): World {
  const next = { ...world, ...changes }
  return next.process === 'single' ? { ...next, synced: false, proved: false } : next
}
