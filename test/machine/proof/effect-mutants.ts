import type { Effect } from '../../../src/machine/proof/effect.ts'
import { migrate } from '../../../src/machine/proof/migrate.ts'
import { after } from '../../../src/machine/proof/world.ts'
import {
  acting,
  believes,
  idle,
  type Mutant,
  skip,
  whatever,
  withActs,
  withEffects,
  withTable,
} from './changed.ts'

const measuring = ['weighCommit', 'decide'] as const

/** Takes only the permit. */
const withoutKey: Effect = {
  ...migrate.effects.fence,
  acts: migrate.effects.fence.acts.slice(0, 1),
  done: (world, scene) => migrate.effects.fence.done({ ...world, key: false }, scene),
}

/** Each removes something from the steps' changes or checks on the hosts, or from their knowledge of them. */
export const effectMutants: readonly Mutant[] = [
  [
    'the fence, and every look for it',
    withEffects(
      believes((world) => ({ ...world, permit: false, key: false }), ['proveEqual', ...measuring]),
      withTable((state) => skip(state('window.arm'), 'arm', '#window.stop')),
    ),
    'returnAfterCommit',
    'node-1 dies: its process and its store lock are gone',
  ],
  [
    'the assertion that refuses a start without a permit',
    withActs('node-1 comes back', (act) =>
      whatever(act, (world) =>
        world.process === 'none' && world.unit === 'single' ? after(world, { process: 'single' }) : null,
      ),
    ),
    'returnAfterCommit',
    'node-1 comes back, or a hand starts its unit',
  ],
  [
    'the key that is set aside, and every look for it',
    withEffects({
      ...believes((world) => ({ ...world, key: false }), ['proveEqual', ...measuring]),
      fence: withoutKey,
    }),
    'returnAfterCommit',
    'node-1 dies: its process and its store lock are gone',
  ],
  [
    'the store lock beside the key, and every look for them',
    withEffects({
      ...believes((world) => ({ ...world, storeLocked: true, key: false }), ['proveEqual', ...measuring]),
      fence: withoutKey,
      stopSource: {
        ...migrate.effects.stopSource,
        acts: migrate.effects.stopSource.acts.slice(0, 1),
        done: (world) => (world.process === 'none' ? [{}] : null),
      },
    }),
    'returnAfterCommit',
    'everything is measured once more',
  ],
  [
    'the comparing of the decision',
    withEffects(believes((world) => ({ ...world, decision: 'open', stale: false }), ['decide'])),
    'returnAfterCommit',
    'the dead-man of node-1 runs out: the decision file goes from "open" to "returned"',
  ],
  [
    'the limit of q - 1 warm peers',
    withEffects({
      warmPeers: acting(migrate.effects.warmPeers, (act) => ({
        ...act,
        to: (world) => (world.warm < 2 ? [after(world, { warm: world.warm + 1 })] : []),
      })),
    }),
    'quorumBeforeCommit',
    'one peer starts in Raft mode, with a permit that a reboot takes\none peer starts in Raft mode',
  ],
  [
    'the taking of permits that were left over',
    withEffects({ seedData: idle(migrate.effects.seedData) }),
    'quorumBeforeCommit',
    'the run makes its next attempt',
  ],
  [
    'the rule of n - q + 1 forbidden members',
    withEffects({
      ...believes(
        (world) => ({ ...world, lingering: 0, warm: 0, durable: 0, kept: 0, memberPermit: false }),
        ['stopAll', 'forbidRaft', 'rankStores', 'restoreBest', 'moveRaftDirs', 'startSingle'],
      ),
    }),
    'returnAfterCommit',
    'the decision file goes from "committed" to "returned"',
  ],
  [
    'the look whether the commit was taken back, before a cluster is started again',
    withEffects(believes((world) => ({ ...world, decision: 'committed' }), ['startAgain'])),
    'quorumBeforeCommit',
    'one more peer gets a durable Raft permit and starts',
  ],
  [
    'the stop of a node that came up again',
    withEffects({
      rankStores: {
        ...migrate.effects.rankStores,
        acts: migrate.effects.rankStores.acts.filter(({ says }) => !says.includes('a peer')),
      },
    }),
    'noWayBack',
    'rollback.rank: a rollback began and sees everything it needs, and yet no way leads to the single sequencer',
  ],
  [
    'the release of the store lock before stores are read',
    withEffects({
      rankStores: {
        ...migrate.effects.rankStores,
        acts: migrate.effects.rankStores.acts.filter(({ says }) => !says.includes('store lock')),
      },
    }),
    'noWayBack',
    'rollback.stop: a rollback began',
  ],
  [
    'the claim that an abort asks for',
    withEffects({ killCopies: idle(migrate.effects.killCopies) }),
    'quorumBeforeCommit',
    'a second operator, with a run of his own: one peer starts in Raft mode, with a permit that a reboot takes\na peer loses its Raft permit\na second operator, with a run of his own: one peer starts in Raft mode',
  ],
  [
    'the stop of every writer once a height was signed twice',
    withEffects({ stopWriters: idle(migrate.effects.stopWriters) }),
    'writerAfterAlarm',
    'stopWriters is done',
  ],
  [
    'the effect of a step',
    withEffects({ finalSync: undefined }),
    'withoutEffect',
    'what finalSync does to the hosts is not stated',
  ],
  [
    'a journal that is whole when another workstation takes the run over',
    { ...migrate, granted: { refusesOld: true, wholeJournal: false } },
    'quorumBeforeCommit',
    'the other workstation takes the run over, with the journal it has\none peer starts in Raft mode',
  ],
  [
    'the refusal of a workstation whose run was taken over',
    { ...migrate, granted: { refusesOld: false, wholeJournal: true } },
    'quorumBeforeCommit',
    'the other workstation takes the run over, with the journal it has',
  ],
]
