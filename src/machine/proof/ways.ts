import type { StateView } from '../decider.ts'
import { type Moments, marks } from './moments.ts'
import type { Searched } from './search.ts'
import type { Subject } from './subject.ts'

/** A moment without a way to its goal, and the way to that moment. */
export interface NoWay {
  readonly state: string
  readonly says: string
  readonly path: readonly string[]
}

/** The chain produces, and nothing is half done. */
const isSafe = (view: StateView) => view.final || view.outcome?.name === 'returned'

/**
 * Moments from which a willing operator and working hosts cannot bring the run to a safe end, even when a rollback
 * cannot see everything.
 */
export function deadEnds<W>({ moments }: Searched<W>): NoWay[] {
  const all = moments.marked((view) => (isSafe(view) ? marks.leads : marks.open))
  moments.spread(all, 'someIsLost')
  return perState(moments, (at) => all[at] === marks.open, 'from here no way leads to a safe end')
}

/** While the goal is owed and no rollback has begun, a way forward must exist without one. */
export function noWayForward<W>({ moments }: Searched<W>, { goal, owes }: Subject<W>): NoWay[] {
  const all = moments.marked(({ final, outcome, context }) => {
    if (final && outcome?.name === goal) return marks.leads
    return context.rollbackBegan ? marks.barred : marks.open
  })
  moments.spread(all, 'someIsLost')
  return perState(moments, (at) => all[at] === marks.open && owes.goal(moments.at(at)), owes.says)
}

/** A rollback that sees everything it needs must be able to reach the single sequencer. */
export function noWayBack<W>({ moments }: Searched<W>): NoWay[] {
  const all = moments.marked((view) => (view.outcome?.name === 'rolledBack' ? marks.leads : marks.open))
  moments.spread(all, 'allIsSeen')
  const says = 'a rollback began and sees everything it needs, and yet no way leads to the single sequencer'
  return perState(moments, (at) => all[at] === marks.open && moments.viewAt(at).phase === 'rollback', says)
}

/**
 * Moments at which every workstation may be lost for good and the hosts alone never reach a producing chain. Moments
 * after a question that only a human can answer are left out: a height signed twice, contradicting evidence, or a
 * rollback that cannot see everything.
 */
export function standstills<W>({ moments, unasked, hosts }: Searched<W>): NoWay[] {
  const says = 'with the workstation lost here, the chain is down until somebody types a command'
  return perState(moments, (at) => at < unasked && !hosts.recovers(moments.worldAt(at)), says)
}

/** The first stuck moment of each state. The search is breadth first, so its path is the shortest. */
function perState<W>(moments: Moments<W>, isStuck: (at: number) => boolean, says: string): NoWay[] {
  const found = new Map<string, NoWay>()
  for (let at = 0; at < moments.length; at++) {
    if (!isStuck(at)) continue
    const state = moments.viewAt(at).path
    if (!found.has(state)) found.set(state, { state, says, path: moments.pathTo(at) })
  }
  return [...found.values()]
}
