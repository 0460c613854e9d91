import { act, byItself, type Effect, given, inspects, when } from './effect.ts'
import { type Law, ungatedEffect } from './laws.ts'
import type { Subject } from './subject.ts'
import type { Size } from './world.ts'

/** A running cluster whose nodes a run takes down one after the other, reduced to what can stop the chain. */
export interface OneByOne {
  /** How many nodes went down by themselves. */
  readonly away: number
  /** The present node: unchanged, down, down for good with its new files, or running again. */
  readonly turn: 'untouched' | 'down' | 'broken' | 'back'
  /** How many turns are finished. */
  readonly over: number
  /** The nodes get new files with their restart. */
  readonly laid: boolean
}

export const acts = act<OneByOne>

/** How many nodes run and vote. */
const up = ({ away, turn }: OneByOne, { nodes }: Size) =>
  nodes - away - (turn === 'down' || turn === 'broken' ? 1 : 0)
export const isHealthy = (world: OneByOne, size: Size) => up(world, size) === size.nodes

/** A look that waits for every node. */
export const healthyAgain = inspects<OneByOne>((world, size) => when(isHealthy(world, size)))
export const collectsEvidence = (gate: string) =>
  inspects<OneByOne>((world, size) => when(isHealthy(world, size), { digest: `evidence of ${gate}` }))
/** The present node votes again, and so do all others. */
export const turnIsOver: Effect<OneByOne>['done'] = (world, size) =>
  when(world.turn === 'back' && isHealthy(world, size))

/** Waits for a whole cluster, then chooses the next node; none is left after `turns` of them. */
export const chooses = (turns: (size: Size) => number): Effect<OneByOne> => ({
  needs: null,
  acts: [
    acts('the next turn begins', (world, size) =>
      given(world.turn === 'back' && world.over < turns(size), () => ({ ...world, turn: 'untouched' })),
    ),
  ],
  done: (world, size) => {
    if (!isHealthy(world, size)) return null
    if (world.over >= turns(size)) return [{ next: null }]
    return when(world.turn === 'untouched', { next: 'node' })
  },
})

/** The run itself must never take a node that the quorum needs. */
const quorumTaken: Law<OneByOne> = {
  name: 'quorumTaken',
  broken: 'the run itself takes a node down that the majority needs',
  breaks: ({ world }, { to, by }, size) =>
    by !== null && up(world, size) >= size.quorum && up(to.world, size) < size.quorum,
}

const twoAway: Law<OneByOne> = {
  name: 'twoAway',
  broken: 'the run itself takes a node down while another one is away',
  breaks: ({ world }, { to, by }, size) =>
    by !== null && up(to.world, size) < up(world, size) && world.away > 0,
}

/** Shared by all such procedures. */
export const oneByOne = {
  actors: [
    {
      name: 'a host',
      acts: [
        byItself<OneByOne>('a node goes down by itself', (world) =>
          given(world.away === 0, () => ({ ...world, away: 1 })),
        ),
        byItself<OneByOne>(
          'that node comes back',
          (world) => given(world.away > 0, () => ({ ...world, away: 0 })),
          true,
        ),
        byItself<OneByOne>(
          'the node whose turn it is comes up',
          (world) => given(world.turn === 'down', () => ({ ...world, turn: 'back', over: world.over + 1 })),
          true,
        ),
      ],
    },
  ],
  granted: { refusesOld: true, wholeJournal: true },
  start: { away: 0, turn: 'untouched', over: 0, laid: false },
  laws: [quorumTaken, twoAway, ungatedEffect],
  produces: (world, size) => up(world, size) >= size.quorum,
  nextAttempt: (world) => world,
} as const satisfies Partial<Subject<OneByOne>>
