import { restartMachine } from '../../restart.ts'
import { given, inspects, when } from '../effect.ts'
import {
  acts,
  chooses,
  collectsEvidence,
  healthyAgain,
  isHealthy,
  type OneByOne,
  oneByOne,
  turnIsOver,
} from '../one-by-one.ts'
import type { Subject } from '../subject.ts'

/** The rolling restart as the search sees it. */
export const restart: Subject<OneByOne> = {
  ...oneByOne,
  name: 'restart',
  machine: restartMachine,
  effects: {
    check: healthyAgain,
    layNew: {
      needs: null,
      acts: [acts('something new is installed beside the old', (world) => [{ ...world, laid: true }])],
      done: ({ laid: installed }) => [{ isNew: installed }],
    },
    weighRestart: collectsEvidence('restart'),
    chooseNode: chooses(({ nodes }) => nodes),
    restartNode: {
      needs: 'restart',
      acts: [
        acts('the node is restarted', (world, size) =>
          isHealthy(world, size) && world.turn === 'untouched'
            ? [
                { ...world, turn: 'down' },
                ...given<OneByOne>(world.laid, () => ({ ...world, turn: 'broken' })),
              ]
            : [],
        ),
      ],
      done: ({ turn }) => when(turn !== 'untouched'),
    },
    seeBack: {
      needs: 'restart',
      // The healer takes only a member that is out already, and only with unchanged files.
      acts: [
        acts('the node whose turn it is hangs, and is restarted again', (world) =>
          given(!world.laid && world.turn === 'down', () => ({
            ...world,
            turn: 'back',
            over: world.over + 1,
          })),
        ),
        acts('another member that stays out is restarted', (world) =>
          given(!world.laid && world.away > 0, () => ({ ...world, away: 0 })),
        ),
      ],
      done: turnIsOver,
      fails: ({ turn }) => turn === 'broken',
    },
    putOldBack: {
      needs: 'restart',
      acts: [
        acts('the node gets its old files back', (world) =>
          given(world.turn === 'broken', () => ({ ...world, turn: 'down' })),
        ),
      ],
      done: turnIsOver,
    },
    clearUp: inspects(),
  },
  // The node whose turn it is may lead.
  intake: {
    heldIn: ['restartNode', 'putOldBack'],
    stops: (from, to) => to.turn !== from.turn && (to.turn === 'down' || to.turn === 'broken'),
  },
  goal: 'restarted',
  owes: {
    says: 'a node was taken down, and no way leads to the restart of all',
    goal: ({ world, pilot: { view } }) =>
      world.turn === 'down' && !world.laid && view.path.startsWith('node.'),
  },
  remembers: ({ facts, returnCause, approvals }) => [
    'restart' in approvals,
    (facts['layNew'] as { isNew?: boolean } | undefined)?.isNew,
    facts['putOldBack'] !== undefined,
    returnCause === 'operator',
  ],
  reaches: { restart: ({ path }) => path.startsWith('node.') },
}
