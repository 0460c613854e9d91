import { drillMachine } from '../drill.ts'
import { given, inspects, when } from './effect.ts'
import {
  acts,
  chooses,
  collectsEvidence,
  healthyAgain,
  isHealthy,
  type OneByOne,
  oneByOne,
  turnIsOver,
} from './one-by-one.ts'
import type { Subject } from './subject.ts'

/** More rounds would show nothing new. */
const rounds = 2

/** The failover drill as the search sees it. */
export const drill: Subject<OneByOne> = {
  ...oneByOne,
  name: 'drill',
  machine: drillMachine,
  effects: {
    check: healthyAgain,
    weighDrill: collectsEvidence('drill'),
    chooseNode: chooses(() => rounds),
    strikeNode: {
      needs: 'drill',
      acts: [
        acts('the node fails', (world, size) =>
          given(isHealthy(world, size) && world.turn === 'untouched', () => ({ ...world, turn: 'down' })),
        ),
      ],
      done: ({ turn }) => when(turn !== 'untouched'),
    },
    seeWhole: inspects(turnIsOver),
    rest: inspects(),
  },
  goal: 'drilled',
  owes: {
    says: 'a node was made to fail, and no way leads to the end of the drill',
    goal: ({ world, pilot: { view } }) => world.turn === 'down' && view.path.startsWith('round.'),
  },
  remembers: ({ approvals }) => ['drill' in approvals],
  reaches: { drill: ({ path }) => path.startsWith('round.') },
}
