import { type Act, act, type Effect, type Effects, given, inspects, type Scene, when } from '../effect.ts'
import {
  after,
  canStartSingle,
  mayRunRaft,
  mayRunSingle,
  quorumForbidden,
  type World,
  waits,
} from '../world.ts'
import { collectsEvidence, oneMoreMember } from './effects-forward.ts'

const stopsPeer: Act = act('a peer without a permit is stopped', (world) =>
  given(world.lingering > 0, () => after(world, { lingering: world.lingering - 1 })),
)

/** A working peer continues until it is stopped; a resting one does not start again. */
const takesPermit: Act = act('a peer loses its Raft permit', (world) => {
  const from: readonly (Partial<World> | null)[] = [
    world.warm > 0 ? { warm: world.warm - 1 } : null,
    world.durable > 0 ? { durable: world.durable - 1 } : null,
  ]
  return from
    .filter((one) => one !== null)
    .flatMap((one) => [after(world, one), after(world, { ...one, lingering: world.lingering + 1 })])
})

const releasesStoreLock: Act = act('the store lock of node-1 is released', (world) =>
  given(world.storeLocked, () => after(world, { storeLocked: false })),
)

const endsDeadMan: Act = act('the dead-man of node-1 is ended, whatever it was about to do', (world) =>
  given(world.armed, () => after(world, { armed: false, returning: false, joining: false })),
)

const stopsSource: Act = act('node-1 is stopped', (world) =>
  given(world.process !== 'none', () => after(world, { process: 'none' })),
)

const losesKey: Act = act('the key of node-1 is set aside', (world) =>
  given(world.key, () => after(world, { key: false })),
)

const losesPermits: Act = act('node-1 loses its permits', (world) =>
  given(world.memberPermit || world.permit, () => after(world, { memberPermit: false, permit: false })),
)

/** The decision is this run's commit, which a rollback has not taken back yet. */
const stands = ({ decision, decisionOf }: World, { run }: Scene) =>
  decision === 'committed' && decisionOf === run

/** The commit is taken back, and from here on the chain belongs to the source alone. */
const takenBack = ({ decision, decisionOf }: World, { run }: Scene) =>
  decision === 'returned' && decisionOf === run

/** Brings the chain back if evha is lost. It is armed before anything is stopped, and again after a later start. */
const armsSwitch: Act = act('the dead-man of node-1 is armed for the rollback', (world, scene) =>
  given(!waits(world) && !world.stale && (stands(world, scene) || takenBack(world, scene)), () =>
    after(world, { armed: true, returning: false, joining: false }),
  ),
)

/** The same on a peer, which also loses its permit. */
const holdsPeer: Act = act('a peer is stopped, and its dead-man switch is armed', (world, scene) =>
  stands(world, scene)
    ? (['warm', 'durable', 'lingering'] as const)
        .filter((kind) => world[kind] > 0)
        .map((kind) => after(world, { [kind]: world[kind] - 1, kept: world.kept + 1 }))
    : [],
)

/** The peer is stopped, and nothing may start it again. */
const endsPeer: Act = act('a peer is stopped for good', (world, scene) =>
  takenBack(world, scene)
    ? (['warm', 'durable', 'lingering', 'kept'] as const)
        .filter((kind) => world[kind] > 0)
        .map((kind) => after(world, { [kind]: world[kind] - 1 }))
    : [],
)

/** The source is stopped only while its dead-man is armed and has not begun to act. */
const whileArmed = ({ says, to }: Act): Act =>
  act(says, (world, scene) => (waits(world) ? to(world, scene) : []))

/**
 * Stops again whatever started since the last step. The real run needs several commands to stop the source. They are
 * one change here, because the dead-man restores whatever they leave, and the search takes half as long.
 */
const holds = [
  armsSwitch,
  holdsPeer,
  endsPeer,
  whileArmed(
    act('node-1 loses its permits and its key, and is stopped', (world) =>
      given(world.key || world.permit || world.memberPermit || world.process !== 'none', () =>
        after(world, { key: false, permit: false, memberPermit: false, process: 'none' }),
      ),
    ),
  ),
] as const

const peersMayRun = ({ lingering, warm, durable, kept }: World) => lingering + warm + durable + kept

/** Fewer than a quorum run Raft; members that a dead-man switch would start again do not count. */
const isDown = ({ lingering, warm, durable, process }: World, { quorum }: Scene) =>
  lingering + warm + durable < quorum && process === 'none'

/** The same, and only its dead-man can start the source. */
const isHeld = (world: World, scene: Scene) => isDown(world, scene) && !world.memberPermit

const producesAlone: Effect['done'] = (world) => when(world.process === 'single')

/** The way back before the point of no return. */
const abort = {
  killCopies: {
    needs: null,
    acts: [
      act('the run claims node-1, to go back', (world, { run }) =>
        given(world.claim === null && !(world.decision === 'committed' && world.decisionOf !== run), () =>
          after(world, { claim: run }),
        ),
      ),
    ],
    done: (world, { run }) => when(world.claim === run),
  },
  revokePermits: {
    needs: null,
    acts: [takesPermit],
    // The remaining ones do not answer.
    done: (world, { quorum }) => when(world.warm + world.durable < quorum),
  },
  // This step inspects the peers: if the commit was made after all, the source may be a member by now.
  stopRaft: {
    needs: null,
    acts: [stopsPeer],
    done: ({ lingering, warm, durable }, { quorum }) => when(lingering + warm + durable < quorum),
  },
  disarm: {
    needs: null,
    acts: [
      releasesStoreLock,
      act('the dead-man switches of the peers are ended', (world) =>
        given(world.peersArmed, () => after(world, { peersArmed: false })),
      ),
    ],
    // The dead-man of a peer that does not answer may still be armed.
    done: (world) => when(!world.storeLocked),
  },
  returnDecision: {
    needs: null,
    acts: [
      act('the decision file on node-1 goes from "open" to "returned"', (world, { run }) =>
        given(world.decision === 'open' && world.decisionOf === run, () =>
          after(world, { decision: 'returned' }),
        ),
      ),
    ],
    done: (world, { run }) => {
      if (world.decision === 'absent' || world.decision === 'returned')
        return when(true, { decision: 'returned' })
      return when(world.decision === 'committed' && world.decisionOf === run, { decision: 'committed' })
    },
  },
  checkConfigs: inspects((world) => when(world.unit === 'single')),
  unfence: {
    needs: null,
    acts: [
      act('the key of node-1 is put back', (world) => given(!world.key, () => after(world, { key: true }))),
      act('node-1 gets its permit for single mode back', (world) =>
        given(world.key && !world.permit, () => after(world, { permit: true })),
      ),
    ],
    done: (world) => when(world.permit && world.key),
  },
  startSource: {
    needs: null,
    acts: [
      act('node-1 starts as the single sequencer', (world, { quorum }) =>
        given(world.process === 'none' && canStartSingle(world) && mayRunRaft(world) < quorum, () =>
          after(world, { process: 'single' }),
        ),
      ),
    ],
    done: producesAlone,
  },
  seeBlock: {
    needs: null,
    acts: [endsDeadMan],
    done: (world) => when(world.process === 'single' && !world.armed),
  },
  tidy: {
    needs: null,
    acts: [
      act('the drop-in of node-1 is removed', (world, { run }) =>
        given(world.claim === run && world.asserts, () => after(world, { asserts: false })),
      ),
      act('permits, claim and decision go with the directory of evha', (world, { run }) =>
        given(world.claim === run && !world.asserts, () =>
          after(world, { permit: false, claim: null, decision: 'absent', decisionOf: null, stale: false }),
        ),
      ),
    ],
    done: (world, { run }) => when(world.claim !== run),
  },
} as const satisfies Partial<Effects>

/** The way back after it, through its own gate. */
const rollback = {
  weighRollback: collectsEvidence('rollback', () => true),
  stopAll: {
    needs: 'rollback',
    acts: holds,
    done: (world, scene) => when(isDown(world, scene) && world.armed),
  },
  forbidRaft: {
    needs: 'rollback',
    acts: holds,
    done: (world, scene) => when(isHeld(world, scene) && !world.permit && !world.key && world.armed),
  },
  rankStores: {
    needs: 'rollback',
    acts: [...holds, releasesStoreLock],
    done: (world, scene) => when(isHeld(world, scene) && !world.storeLocked),
    // DA may never answer again, and a host or a Raft log may be lost.
    ends: 'allIsSeen',
  },
  // The best store is installed beside the source's own, because the source may have to become a member again.
  restoreBest: {
    needs: 'rollback',
    acts: [...holds, releasesStoreLock],
    done: (world, scene) => when(isHeld(world, scene) && !world.storeLocked),
  },
  moveRaftDirs: {
    needs: 'rollback',
    acts: [
      endsPeer,
      ...holds.map(({ says, to }) =>
        act(says, (world, scene) => (stands(world, scene) ? to(world, scene) : [])),
      ),
      act('the dead-man switch of a peer is ended, and had not acted', (world, scene) =>
        given(stands(world, scene) && world.kept > 0 && peersMayRun(world) >= scene.quorum, () =>
          after(world, { kept: world.kept - 1 }),
        ),
      ),
      act('the decision file goes from "committed" to "returned", while the dead-man waits', (world, scene) =>
        given(
          stands(world, scene) &&
            waits(world) &&
            quorumForbidden(world, scene) &&
            !world.memberPermit &&
            world.process === 'none',
          () => after(world, { decision: 'returned', committed: false }),
        ),
      ),
    ],
    done: (world, scene) => when(takenBack(world, scene) && quorumForbidden(world, scene)),
  },
  startSingle: {
    needs: 'rollback',
    acts: [
      act('the old unit of node-1 is put back', (world, scene) =>
        given(takenBack(world, scene) && world.unit === 'member' && world.process === 'none', () =>
          after(world, { unit: 'single', asserts: true }),
        ),
      ),
      act('the key of node-1 is put back', (world, scene) =>
        given(takenBack(world, scene) && world.unit === 'single' && !world.key, () =>
          after(world, { key: true }),
        ),
      ),
      act('node-1 gets its permit for single mode', (world, scene) =>
        given(takenBack(world, scene) && world.unit === 'single' && world.key && !world.permit, () =>
          after(world, { permit: true }),
        ),
      ),
      act('node-1 starts as the single sequencer', (world, scene) =>
        given(
          takenBack(world, scene) && world.permit && canStartSingle(world) && world.process === 'none',
          () => after(world, { process: 'single' }),
        ),
      ),
    ],
    // If another process started the node first, the unit has its permit and starts after that process ends.
    done: (world) => when(world.process === 'single' && world.permit),
  },
  seeSingleBlock: {
    needs: 'rollback',
    acts: [
      act('the dead-man of node-1 is ended', (world) =>
        given(world.process === 'single' && world.armed, () =>
          after(world, { armed: false, returning: false }),
        ),
      ),
      act('node-1 is no longer claimed', (world, { run }) =>
        given(world.claim === run, () => after(world, { claim: null })),
      ),
    ],
    done: (world) => when(world.process === 'single' && !world.armed),
  },
  // The gate can be approved only while the members are held down, because restoring comes next.
  weighUnseen: inspects((world, scene) => [{ digest: isHeld(world, scene) ? 'evidence of unseen' : '' }]),
  startAgain: {
    needs: 'rollback',
    acts: [
      act('one more peer gets a durable Raft permit and starts', (world, scene) =>
        stands(world, scene) && world.durable < scene.nodes - 1 ? oneMoreMember(world) : [],
      ),
      act('the key is put back on node-1, where it was a member', (world, scene) =>
        given(stands(world, scene) && world.unit === 'member' && !world.key, () =>
          after(world, { key: true }),
        ),
      ),
      act('node-1 gets its Raft permit back', (world, scene) =>
        given(stands(world, scene) && world.unit === 'member' && world.key && !world.memberPermit, () =>
          after(world, { memberPermit: true }),
        ),
      ),
      act('node-1 starts as a member', (world) =>
        given(world.memberPermit && !world.storeLocked && world.process === 'none', () =>
          after(world, { process: 'member' }),
        ),
      ),
    ],
    done: (world, { quorum }) =>
      when(world.durable >= quorum && (world.unit === 'single' || (world.key && world.memberPermit))),
  },
} as const satisfies Partial<Effects>

/** After a height that was signed twice, in any state. */
const alarm = {
  stopWriters: {
    needs: null,
    acts: [takesPermit, stopsPeer, stopsSource, endsDeadMan, losesPermits, losesKey],
    // The remaining ones do not answer, and are too few.
    done: (world, { quorum }) => when(mayRunRaft(world) < quorum && !mayRunSingle(world)),
  },
} as const satisfies Partial<Effects>

export const back = { ...abort, ...rollback, ...alarm }
