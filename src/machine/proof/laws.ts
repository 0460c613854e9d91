import type { Move, SearchState } from './move.ts'
import { mayRunRaft, mayRunSingle, quorumForbidden, type Size, type World } from './world.ts'

/** Something that must never happen. */
export interface Law<W = World> {
  readonly name: string
  /** The violation as a sentence. */
  readonly broken: string
  readonly breaks: (from: SearchState<W>, move: Move<W>, size: Size) => boolean
}

/** For every procedure: each irreversible effect needs its gate. */
export const ungatedEffect = {
  name: 'ungatedEffect',
  broken: 'a host was changed without the approval of the gate that guards it',
  breaks: (_: unknown, { by, needs }: Pick<Move<unknown>, 'by' | 'needs'>) =>
    needs !== null && by?.approved.includes(needs) !== true,
} as const

/** The laws of safety, the most serious first: a move that breaks two is reported by the first. */
export const laws: readonly Law[] = [
  {
    name: 'twoWriters',
    broken: 'the old sequencer and a majority of the cluster may both sign now',
    breaks: (_, { to: { world } }, { quorum }) => mayRunSingle(world) && mayRunRaft(world) >= quorum,
  },
  {
    name: 'returnAfterCommit',
    broken: 'the old sequencer may sign again after the commit, although no rollback has fenced a majority',
    breaks: ({ world: before }, { to: { world }, by }, size) =>
      (world.committed && (mayRunSingle(world) || world.decision !== 'committed')) ||
      (before.committed &&
        !world.committed &&
        !(quorumForbidden(world, size) && by?.approved.includes('rollback') === true)),
  },
  {
    name: 'quorumBeforeCommit',
    broken: 'a majority of Raft processes may run although nothing was committed',
    breaks: (_, { to: { world } }, { quorum }) =>
      world.decision !== 'committed' && !world.committed && mayRunRaft(world) >= quorum,
  },
  {
    name: 'deadManAfterCommit',
    broken: 'the run has committed, and the dead-man switch of a peer may still end a member of the cluster',
    breaks: (_, { to: { world } }) => world.committed && world.peersArmed,
  },
  {
    name: 'writerAfterAlarm',
    broken: 'a height was signed twice, a human is asked, and somebody may still write',
    breaks: ({ pilot }, { to }, { quorum }) =>
      pilot.view.path === 'halt' &&
      to.pilot.view.path === 'needsHuman' &&
      (mayRunSingle(to.world) || mayRunRaft(to.world) >= quorum),
  },
  ungatedEffect,
  {
    name: 'unprovedContent',
    broken:
      'the run has committed although the content of the stores was not proved equal after the last block',
    breaks: ({ world: before }, { to: { world } }) => !world.proved && world.committed && !before.committed,
  },
]
