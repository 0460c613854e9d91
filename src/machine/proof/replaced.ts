import { act, given } from './effect.ts'
import type { Actor } from './migration/actors.ts'
import type { Run, Size } from './world.ts'

/**
 * The source decides for the members that stay. The others are only counted by their state, and each command on each
 * host is a change of its own.
 */
export interface Replaced {
  /** How many more or fewer members the cluster gets; with 0 one member is replaced by another. */
  readonly by: 0 | 2 | -2
  /** The run that has claimed the first host. */
  readonly claim: Run | null
  /** The next Raft directories are ready. */
  readonly staged: boolean
  /** The dead-man switches are armed, except those that have acted or were ended. */
  readonly armed: boolean
  readonly decision: 'none' | 'open' | 'returned' | 'committed'
  /** The source: it runs unchanged, was stopped, was set aside, or runs with the new list. */
  readonly first: 'runs' | 'down' | 'aside' | 'new'
  /** How many of the others were stopped; a reboot starts them. Those in none of these counts run unchanged. */
  readonly down: number
  /** How many were set aside; only their dead-man starts them. */
  readonly aside: number
  /** How many are down without a dead-man. */
  readonly out: number
  /** How many run with a Raft directory without entries. */
  readonly waits: number
  /** How many were started again unchanged and have no dead-man any more. */
  readonly back: number
  /** How many have their old Raft directory back and lack the blocks since. */
  readonly behind: number
  /** The last block of the old members was read, and none above it was signed. */
  readonly read: boolean
  readonly joined: boolean
}

/** The members that stay, without the source. Those that leave are down, and the new ones are not started yet. */
export const others = ({ by }: Pick<Replaced, 'by'>, { nodes }: Size) =>
  by === 0 ? nodes - 2 : Math.min(nodes, nodes - by) - 1
const oldQuorum = ({ by }: Pick<Replaced, 'by'>, { quorum }: Size) => quorum - by / 2
/** The others wait with the list that has the larger quorum. */
export const waitsFor = (world: Pick<Replaced, 'by'>, size: Size) =>
  Math.max(oldQuorum(world, size), size.quorum)
/** How many of the others run unchanged with an armed dead-man. */
export const untouched = (world: Replaced, size: Size) => {
  const { down, aside, out, waits, back, behind } = world
  return others(world, size) - down - aside - out - waits - back - behind
}
export const runsOld = (world: Replaced, size: Size) =>
  (world.first === 'runs' ? 1 : 0) + untouched(world, size) + world.back + world.behind
/** A member with the old Raft log gets the votes of those without one. */
export const oldOnesLead = (world: Replaced, size: Size) => {
  const runs = runsOld(world, size)
  return runs > 0 && runs + world.waits >= oldQuorum(world, size)
}
/** Enough waiting members could elect a leader without the source. */
export const newOnesLead = (world: Replaced, size: Size) =>
  world.first === 'new' ? 1 + world.waits >= size.quorum : world.waits >= waitsFor(world, size)
export const isOver = ({ decision }: Replaced) => decision === 'committed'
export const isAsItWas = (world: Replaced, size: Size) =>
  world.first === 'runs' && untouched(world, size) + world.back === others(world, size)

export type MemberPhase = 'down' | 'aside' | 'out' | 'waits' | 'back' | 'behind'
/** Moves one of the others from one count to another. */
export const moved = (world: Replaced, from: MemberPhase, to: MemberPhase): Partial<Replaced> => ({
  [from]: world[from] - 1,
  [to]: world[to] + 1,
})
/** Any dead-man may expire at any moment; it acts for its own host and sees no other. */
const deadMen: Actor<Replaced> = {
  name: 'a dead-man',
  acts: [
    {
      says: 'the dead-man of a member starts it again as it was',
      to: (world) =>
        (['down', 'aside'] as const).flatMap((from) =>
          given(world.armed && world[from] > 0, () => ({
            ...world,
            ...moved(world, from, 'back'),
            read: false,
          })),
        ),
      byItself: true,
      sure: true,
    },
    {
      says: 'the dead-man of node-1 decides for the old list, and starts it again as it was',
      to: (world) =>
        given(
          world.armed &&
            ['open', 'returned'].includes(world.decision) &&
            ['down', 'aside'].includes(world.first),
          () => ({ ...world, decision: 'returned', first: 'runs', read: false }),
        ),
      byItself: true,
      sure: true,
    },
    {
      says: 'the dead-man of node-1 finds "committed", and starts it with the new list',
      to: (world) =>
        given(world.armed && isOver(world) && world.first === 'aside', () => ({ ...world, first: 'new' })),
      byItself: true,
      sure: true,
    },
  ],
}

const hosts: Actor<Replaced> = {
  name: 'a host',
  acts: [
    act('a host reboots, and systemd starts the member that was stopped there', (world) => [
      ...given(world.down > 0, () => ({ ...world, ...moved(world, 'down', 'back'), read: false })),
      ...given(world.first === 'down', () => ({ ...world, first: 'runs' as const, read: false })),
    ]),
    {
      says: 'a member gets the blocks that it lacks',
      to: (world, size) =>
        given(world.behind > 0 && oldOnesLead(world, size), () => ({
          ...world,
          ...moved(world, 'behind', 'back'),
        })),
      byItself: true,
      sure: true,
    },
  ],
}

export const actorsBesideReplace: readonly Actor<Replaced>[] = [deadMen, hosts]
