import { type Act, act, byItself, given } from '../effect.ts'
import { after, canStartMember, canStartPastUnit, canStartSingle, type World, waits } from '../world.ts'

/** A person or program that acts beside the run at any time. */
export interface Actor<W = World> {
  readonly name: string
  readonly acts: readonly Act<W>[]
}

const idle = { armed: false, returning: false, joining: false } as const

/** Persistent timers on the hosts, which may expire at any moment while they are armed. */
const deadMen: Actor = {
  name: 'a dead-man',
  acts: [
    byItself('the dead-man of node-1 runs out: the decision file goes from "open" to "returned"', (world) =>
      given(waits(world) && world.decision === 'open' && !world.stale, () =>
        after(world, { decision: 'returned', returning: true }),
      ),
    ),
    byItself(
      'the dead-man of node-1 puts the old unit back, where a rollback has taken the commit back',
      (world) =>
        given(world.returning && world.unit === 'member', () =>
          after(world, { unit: 'single', asserts: true }),
        ),
    ),
    byItself(
      'the dead-man of node-1 releases the store lock and gives key and permit for single mode back',
      (world) =>
        given(world.returning && world.unit === 'single' && !canStartSingle(world), () =>
          after(world, { storeLocked: false, key: true, permit: true }),
        ),
    ),
    byItself('the dead-man of node-1 starts the old sequencer, and is over', (world) =>
      given(world.returning && canStartSingle(world), () => after(world, { ...idle, process: 'single' })),
    ),
    act('the dead-man of node-1 is ended in the middle, and systemd starts it again', (world) =>
      given(world.returning || world.joining, () => after(world, { returning: false, joining: false })),
    ),
    byItself('the dead-man of node-1 finds that it has returned the chain, and goes on with that', (world) =>
      given(waits(world) && world.decision === 'returned' && !world.stale, () =>
        after(world, { returning: true }),
      ),
    ),
    byItself('the dead-man of node-1 finds the decision "committed", and goes forward', (world) =>
      given(waits(world) && world.decision === 'committed' && !world.stale, () =>
        after(world, { joining: true }),
      ),
    ),
    byItself('the dead-man of node-1 swaps unit and config of a member in', (world) =>
      given(world.joining && world.unit === 'single', () => after(world, { unit: 'member' })),
    ),
    byItself('the dead-man of node-1 puts the key back, where a member finds it', (world) =>
      given(world.joining && world.unit === 'member' && !world.key, () => after(world, { key: true })),
    ),
    byItself('the dead-man of node-1 gives it the Raft permit', (world) =>
      given(world.joining && world.unit === 'member' && world.key && !world.memberPermit, () =>
        after(world, { memberPermit: true }),
      ),
    ),
    byItself('the dead-man of node-1 releases the store lock', (world) =>
      given(world.joining && world.memberPermit && world.storeLocked, () =>
        after(world, { storeLocked: false }),
      ),
    ),
    byItself('the dead-man of node-1 starts it as a member, and is over', (world) =>
      given(world.joining && canStartMember(world), () => after(world, { ...idle, process: 'member' })),
    ),
    act('the dead-man of node-1 finds nothing to do', (world) =>
      given(waits(world) && world.decision !== 'open' && (world.stale || world.decision === 'absent'), () =>
        after(world, { armed: false }),
      ),
    ),
    byItself('the dead-man switch of a peer makes it a member again', (world) =>
      given(world.kept > 0, () => after(world, { kept: world.kept - 1, durable: world.durable + 1 })),
    ),
    byItself('the dead-man of a peer takes its permit and kills its Raft process', (world) =>
      !world.peersArmed
        ? []
        : oneRaftLess(world).flatMap((less) => [less, after(less, { peersArmed: false })]),
    ),
  ],
}

/**
 * Takes permit and process from a peer, whatever it was before. A peer's dead-man sees no other host, so it would also
 * end a member of the cluster.
 */
function oneRaftLess(world: World): World[] {
  return (['warm', 'durable', 'lingering'] as const)
    .filter((kind) => world[kind] > 0)
    .map((kind) => after(world, { [kind]: world[kind] - 1 }))
}

/** Power, systemd, and people at the hosts. */
const hosts: Actor = {
  name: 'a host',
  acts: [
    act('node-1 dies: its process and its store lock are gone', (world) =>
      given(world.process !== 'none' || world.storeLocked, () =>
        after(world, { process: 'none', storeLocked: false }),
      ),
    ),
    {
      says: 'node-1 comes back, or a hand starts its unit',
      sure: true,
      byItself: true,
      to: (world) => {
        if (world.process !== 'none') return []
        if (canStartSingle(world)) return [after(world, { process: 'single' })]
        return given(canStartMember(world), () => after(world, { process: 'member' }))
      },
    },
    act('somebody starts the node on node-1 past systemd', (world) =>
      given(canStartPastUnit(world), () => after(world, { process: 'single' })),
    ),
    act('a peer reboots: a permit that a reboot takes is gone', (world) =>
      given(world.warm > 0, () => after(world, { warm: world.warm - 1 })),
    ),
    act('a peer without a permit dies', (world) =>
      given(world.lingering > 0, () => after(world, { lingering: world.lingering - 1 })),
    ),
  ],
}

export const actors: readonly Actor[] = [deadMen, hosts]
