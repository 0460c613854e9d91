import type { Gate } from '../../base/names.ts'
import type { StateView } from '../decider.ts'
import { everCommitted, mayGoForward } from '../migrate/rules.ts'
import { migrateMachine } from '../migrate/table.ts'
import type { Effects } from './effect.ts'
import { laws } from './laws.ts'
import { actors } from './migration/actors.ts'
import { back } from './migration/effects-back.ts'
import { forward } from './migration/effects-forward.ts'
import type { SearchState } from './move.ts'
import type { Subject } from './subject.ts'
import { produces, untouched, type World } from './world.ts'

export const effects: Effects = { ...forward, ...back }

const reaches: Readonly<Record<Gate, (view: StateView) => boolean>> = {
  cutover: ({ phase, path }) => phase === 'window' || path === 'gate.commit' || path === 'commit.decide',
  commit: ({ path }) => path === 'commit.decide',
  rollback: ({ phase, path }) => phase === 'rollback' || path === 'gate.unseen',
  unseen: ({ phase }) => phase === 'rollback',
  finish: ({ path }) => path === 'finish',
}

/** The next attempt has a decision of its own, and knows nothing of peers that did not answer on the way back. */
const nextAttempt = (world: World): World => ({
  ...world,
  stale: true,
  warm: 0,
  durable: 0,
  lingering: world.lingering + world.warm + world.durable,
})

/** The migration as the search sees it. */
export const migrate = {
  name: 'migrate',
  machine: migrateMachine,
  effects,
  actors,
  granted: { refusesOld: true, wholeJournal: true },
  start: untouched,
  laws,
  goal: 'migrated',
  owes: {
    says: 'the run has committed and no rollback began, and yet no way leads forward to the cluster',
    goal: ({ world }: SearchState) => world.committed,
  },
  produces,
  needNoPeer: [
    'readDecision',
    'killCopies',
    'revokePermits',
    'stopRaft',
    'disarm',
    'returnDecision',
    'checkConfigs',
    'unfence',
    'startSource',
    'seeBlock',
  ],
  nextAttempt,
  // Each step of a rollback stops what has started since.
  intake: {
    heldIn: ['stopSource', 'stopAll', 'forbidRaft', 'rankStores', 'restoreBest', 'moveRaftDirs'],
    // An abort meets a cluster that produces only after evidence has contradicted itself.
    urgent: ['stopWriters', 'revokePermits', 'stopRaft'],
  },
  remembers: (context) => [
    context.returnCause === 'operator',
    context.rollbackBegan,
    everCommitted(context) && mayGoForward(context),
    everCommitted(context),
    'startQuorum' in context.facts,
    'startRest' in context.facts,
  ],
  reaches,
} as const satisfies Subject
