import type { StepName } from '../../base/names.ts'
import { abortsTo, because, contradiction, runs, to, turnsBack } from '../common-edges.ts'

// The shapes of edges that only the migration has.

/** A step of the window: every failure before the point of no return leads back to the source. */
export const orReturns = <S extends StepName>(src: S, target: string) =>
  runs(src, to(target), [contradiction(), turnsBack('#abort')])

/** Before the point of no return the operator may return to the old sequencer. */
export const abortable = abortsTo('#abort')

/**
 * Inside the window an abort, Ctrl-C, a spent budget, a dead-man that acted and a late resume all lead back. A height signed
 * twice stops every writer.
 */
export const returnable = {
  ...abortable,
  INTERRUPT: { target: '#abort', actions: because('declined') },
  BUDGET_SPENT: { target: '#abort', actions: ['noteReason' as const, because('budget')] },
  // The dead-man may still be at work: the way back ends it, stops the warm nodes and waits for a block.
  DEAD_MAN: { target: '#abort', actions: ['noteReason' as const, because('deadMan')] },
  SIGNED_TWICE: { target: '#halt', actions: ['noteSignedTwice' as const, because('signedTwice')] },
  RESUME: [
    {
      guard: 'windowOverran' as const,
      target: '#abort',
      actions: ['voidApprovals' as const, because('interrupted')],
    },
    { actions: 'voidApprovals' as const },
  ],
}

/** After the point of no return a rollback leads back, through its gate. A height signed twice stops every writer. */
export const rollable = {
  ROLLBACK: '#gate.rollback',
  // The writers are stopped, so nothing is left that could continue forward.
  SIGNED_TWICE: {
    target: '#halt',
    actions: ['noteSignedTwice' as const, because('signedTwice'), 'noteRollback' as const],
  },
}
