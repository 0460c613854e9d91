import { haltMachine } from '../../halt.ts'
import { act, byItself, given, inspects, when } from '../effect.ts'
import { type Law, ungatedEffect } from '../laws.ts'
import type { Subject } from '../subject.ts'
import type { Run } from '../world.ts'

/** A cluster whose members change at once. */
export interface AtOnce {
  readonly runs: boolean
  readonly files: 'old' | 'mixed' | 'new'
  readonly hasNewBlock: boolean
  /** The run that has stopped the members last. No other run changes them. */
  readonly by: Run | null
  /** The dead-man switches. A halt has `none`, and so has a restart from its commit on. */
  readonly switches: 'none' | 'armed' | 'acted'
}

const becomes = (says: string, holds: (world: AtOnce) => boolean, change: Partial<AtOnce>) =>
  act<AtOnce>(says, (world, { run }) =>
    given(world.by === run && holds(world), () => ({ ...world, ...change })),
  )

const twoStates: Law<AtOnce> = {
  name: 'twoStates',
  broken: 'members run with different files, or with the old ones after a block of the new ones',
  breaks: (_, { to: { world } }) =>
    world.runs && (world.files === 'mixed' || (world.hasNewBlock && world.files === 'old')),
}

const mayGoBack = ({ files, hasNewBlock }: AtOnce) => files !== 'old' && !hasNewBlock
const stops = (says: string, switches: AtOnce['switches']) =>
  act<AtOnce>(says, (world, { run }) =>
    given(world.runs && !mayGoBack(world), () => ({
      runs: false,
      files: 'old',
      hasNewBlock: false,
      by: run,
      switches,
    })),
  )
const weighs = (gate: string) => inspects<AtOnce>(() => when(true, { digest: `evidence of ${gate}` }))

export const halt: Subject<AtOnce> = {
  name: 'halt',
  machine: haltMachine,
  effects: {
    check: inspects(({ runs }) => when(runs)),
    layNew: inspects(),
    weighRestart: weighs('restart'),
    haltAll: {
      needs: 'restart',
      acts: [stops('all members stop for a halt', 'none'), stops('all members stop', 'armed')],
      done: ({ runs, by }, { run }) => when(!runs && by === run),
    },
    swapAll: {
      needs: 'restart',
      acts: [
        becomes(
          'some members get the new files',
          ({ files, switches }) => files === 'old' && switches !== 'acted',
          { files: 'mixed' },
        ),
        becomes('the others get them', ({ files }) => files === 'mixed', { files: 'new' }),
      ],
      done: ({ files, switches }) => when(files === 'new', { halts: switches === 'none' }),
    },
    weighStart: weighs('start'),
    startAll: {
      needs: 'restart',
      acts: [
        becomes('the decision is for the new files', ({ switches }) => switches === 'armed', {
          switches: 'none',
        }),
        becomes('all members start', ({ runs, switches }) => !runs && switches === 'none', { runs: true }),
      ],
      done: ({ hasNewBlock }) => when(hasNewBlock),
    },
    startOld: {
      needs: 'restart',
      acts: [
        becomes('the members stop, and some get the old files', mayGoBack, { runs: false, files: 'mixed' }),
        becomes('the others get them', ({ files }) => files === 'mixed', { files: 'old' }),
        becomes('all members start', (world) => !world.runs && !mayGoBack(world), {
          runs: true,
          switches: 'none',
        }),
      ],
      done: (world, { run }) => when(world.by !== run || (world.runs && !mayGoBack(world))),
    },
    clearUp: inspects(),
  },
  actors: [
    {
      name: 'a host',
      acts: [
        byItself<AtOnce>(
          'a block is made with the new files',
          (world) => given(world.runs && mayGoBack(world), () => ({ ...world, hasNewBlock: true })),
          true,
        ),
        byItself<AtOnce>(
          'the dead-man switches start the members with the old files',
          (world) =>
            given(world.switches === 'armed', () => ({
              ...world,
              runs: true,
              files: 'old',
              switches: 'acted',
            })),
          true,
        ),
      ],
    },
  ],
  granted: { refusesOld: true, wholeJournal: true },
  start: { by: null, runs: true, files: 'old', hasNewBlock: false, switches: 'none' },
  laws: [twoStates, ungatedEffect],
  goal: 'restarted',
  owes: {
    says: 'the chain is halted, and no way leads to its start',
    goal: ({ pilot }) => pilot.view.gate === 'start',
  },
  needsWorkstation: true,
  produces: ({ runs }) => runs,
  nextAttempt: (world) => world,
  remembers: ({ facts, returnCause }) => [facts['startOld'] !== undefined, returnCause === 'operator'],
  reaches: {
    restart: ({ path }) => /^all\.|^gate\.start$/.test(path),
    start: ({ path }) => path === 'all.start',
  },
}
