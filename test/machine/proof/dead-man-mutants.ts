import { migrate } from '../../../src/machine/proof/migrate.ts'
import { after, type World } from '../../../src/machine/proof/world.ts'
import {
  acting,
  believes,
  blind,
  idle,
  type Mutant,
  seenAs,
  whatever,
  withActs,
  withEffects,
} from './changed.ts'

/** Fence and stop without their look at node-1's dead-man. */
const unwatched = believes((world) => ({ ...world, armed: true, returning: false }), ['fence', 'stopSource'])

/** The decision without one of its acts, as if that had been done. */
const deciding = (left: string, seen: (world: World) => World) => {
  const { decide } = migrate.effects
  return blind({ ...decide, acts: decide.acts.filter(({ says }) => !says.includes(left)) }, seen)
}

/** The decision is taken back with `seen` as the state of the hosts. */
const takingBack = (seen: (world: World) => World) =>
  withEffects({
    moveRaftDirs: acting(migrate.effects.moveRaftDirs, (act) =>
      act.says.startsWith('the decision file') ? seenAs(act, seen) : act,
    ),
  })

/** Each removes something from the dead-man switches, or from evha's use of them. */
export const deadManMutants: readonly Mutant[] = [
  [
    'the question of the dead-man to the decision file',
    withActs('the dead-man of node-1 runs out', (act) =>
      whatever(act, (world) => (world.armed ? after(world, { returning: true }) : null)),
    ),
    'returnAfterCommit',
    'the dead-man of node-1 releases the store lock and gives key and permit for single mode back',
  ],
  [
    'the wait of the dead-man for the commit, before it goes forward,',
    withActs('the dead-man of node-1 finds the decision "committed"', (act) =>
      whatever(act, (world) =>
        world.armed && !world.joining && world.decision === 'open' ? after(world, { joining: true }) : null,
      ),
    ),
    'quorumBeforeCommit',
    'the dead-man of node-1 gives it the Raft permit',
  ],
  [
    'the config of a member, before the dead-man puts the key back,',
    withActs('the dead-man of node-1 puts the key back', (act) =>
      whatever(act, (world) => (world.joining && !world.key ? after(world, { key: true }) : null)),
    ),
    'returnAfterCommit',
    'the dead-man of node-1 finds the decision "committed", and goes forward',
  ],
  [
    'the way forward of the dead-man',
    withActs('the dead-man of node-1 finds the decision "committed"', (act) => whatever(act, () => null)),
    'standstill',
    'commit.decide: with the workstation lost here, the chain is down',
  ],
  [
    'the durable permits of those that wait for the commit',
    withEffects({
      decide: deciding('durable', (world) => ({
        ...world,
        durable: world.durable + world.warm,
        warm: 0,
      })),
    }),
    'standstill',
    'a peer reboots: a permit that a reboot takes is gone',
  ],
  [
    'the look for the dead-man before the chain is stopped',
    withEffects(unwatched),
    'standstill',
    'the dead-man of node-1 starts the old sequencer, and is over',
  ],
  [
    'the end of the dead-man on the way back, and every look for it',
    withEffects({ ...unwatched, seeBlock: idle(migrate.effects.seeBlock) }),
    'returnAfterCommit',
    'the dead-man of node-1 releases the store lock and gives key and permit for single mode back',
  ],
  [
    'the end of the dead-man switches before a single sequencer starts',
    takingBack((world) => ({ ...world, kept: 0 })),
    'returnAfterCommit',
    'the decision file goes from "committed" to "returned"',
  ],
  [
    'the look for a dead-man switch of node-1 that has begun to act',
    takingBack((world) => ({ ...world, joining: false })),
    'quorumBeforeCommit',
    'the dead-man of node-1 gives it the Raft permit',
  ],
  [
    'the quorum that the dead-man switches are until the commit is taken back',
    withEffects({
      moveRaftDirs: acting(migrate.effects.moveRaftDirs, (act) =>
        act.says.startsWith('the dead-man switch of a peer is ended')
          ? whatever(act, (world) => (world.kept > 0 ? after(world, { kept: world.kept - 1 }) : null))
          : act,
      ),
    }),
    'standstill',
    'the dead-man switch of a peer is ended',
  ],
  [
    'the dead-man switches of a rollback',
    withEffects({
      stopAll: acting(migrate.effects.stopAll, (act) =>
        act.says.startsWith('a peer is stopped, and its dead-man switch')
          ? whatever(act, (world) =>
              world.durable > 0 ? after(world, { durable: world.durable - 1 }) : null,
            )
          : act,
      ),
    }),
    'standstill',
    'rollback.stop: with the workstation lost here',
  ],
  [
    'the disarming of the peers before the commit',
    withEffects({ decide: deciding('disarmed', (world) => ({ ...world, peersArmed: false })) }),
    'deadManAfterCommit',
    'weighCommit is done\nthe operator approves the gate commit',
  ],
  [
    'the finality of an attempt that was returned, and every look for its dead-man',
    withEffects({
      ...unwatched,
      arm: acting(migrate.effects.arm, (act) =>
        whatever(act, (world) =>
          world.decision === 'open' || world.decision === 'committed'
            ? null
            : after(world, {
                decision: 'open',
                decisionOf: 'this',
                stale: false,
                armed: true,
                peersArmed: true,
              }),
        ),
      ),
    }),
    'returnAfterCommit',
    'the decision file on node-1 goes to "open"',
  ],
]
