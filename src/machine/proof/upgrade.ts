import { upgradeMachine } from '../upgrade.ts'
import { act, byItself, given, inspects, when } from './effect.ts'
import { ungatedEffect } from './laws.ts'
import type { Subject } from './subject.ts'

/** The sequencer's host, by the state file of switch-version.sh. */
export interface Upgrading {
  readonly stage: 'untouched' | 'trying' | 'returning' | 'new' | 'old'
  readonly isTried: boolean
}

const moves = (from: Upgrading['stage'], stage: Upgrading['stage']) => (world: Upgrading) =>
  given(world.stage === from, () => ({ ...world, stage }))
const produces = ({ stage }: Upgrading) => stage !== 'trying' && stage !== 'returning'

/** The upgrade of a single sequencer as the search sees it. */
export const upgrade: Subject<Upgrading> = {
  name: 'upgrade',
  machine: upgradeMachine,
  effects: {
    check: inspects(),
    installVersion: inspects(),
    tryVersion: {
      needs: null,
      acts: [act('both versions open a copy of the store', (world) => [{ ...world, isTried: true }])],
      done: ({ isTried }) => when(isTried),
    },
    collectEvidence: inspects((world) => when(produces(world), { digest: 'evidence of restart' })),
    switchVersion: {
      needs: 'restart',
      acts: [act('the sequencer restarts with the new version', moves('untouched', 'trying'))],
      done: ({ stage }) => when(stage !== 'untouched'),
    },
    awaitBlock: {
      ...inspects<Upgrading>(({ stage }) => when(stage === 'new')),
      fails: ({ stage }) => stage === 'old',
    },
    endUpgrade: inspects((world) => when(produces(world), { runs: world.stage })),
  },
  actors: [
    {
      name: "the sequencer's host",
      acts: [
        byItself('the new version makes a block', moves('trying', 'new')),
        byItself(
          'no block comes in time, and the old version is restored',
          moves('trying', 'returning'),
          true,
        ),
        byItself('the old version makes a block', moves('returning', 'old'), true),
      ],
    },
  ],
  granted: { refusesOld: true, wholeJournal: true },
  start: { stage: 'untouched', isTried: false },
  laws: [
    ungatedEffect,
    {
      name: 'untriedVersion',
      broken: 'the sequencer restarts with a version that has not opened a copy of its store',
      breaks: (_, { to: { world } }) => world.stage !== 'untouched' && !world.isTried,
    },
  ],
  produces,
  nextAttempt: (world) => world,
  intake: { heldIn: ['switchVersion'] },
  goal: 'restarted',
  owes: {
    says: 'the new version makes blocks, and no way leads to the end that says so',
    goal: ({ world }) => world.stage === 'new',
  },
  remembers: ({ approvals }) => ['restart' in approvals],
  reaches: { restart: ({ path }) => path.startsWith('version.') },
}
