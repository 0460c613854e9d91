import type { ReturnCause } from './context.ts'

// The named shapes of edges for every procedure's table.

/** The edges of every state: a new try forgets the failure, and a resumed run asks at its gates once more. */
export const anywhere = {
  RETRY: { actions: 'clearFailure' as const },
  RESUME: { actions: 'voidApprovals' as const },
}

/** The gate's own approval, for this chain and the digest that the gate shows. */
export const approved = (gate: string) => ({ type: 'approvalHolds' as const, params: { gate } })

/** The edge of that approval, and what it makes irreversible. */
export const approves = (gate: string, target: string, irreversible: string) => ({
  target,
  guard: approved(gate),
  actions: 'noteApproval' as const,
  meta: { irreversible },
})

/** The end of a step leads to the target; with `toIf`, only while the condition holds. */
export const to = (target: string) => ({ target, actions: 'noteFacts' as const })
export const toIf = <C extends string>(condition: C, target: string) => ({ guard: condition, ...to(target) })

/** After a failure the run stays where it is, and `resume` tries again. */
export const stays = { actions: 'noteFailure' as const }

/** A failure turns the run back. */
export const turnsBack = (target: string) => ({
  target,
  actions: ['noteFailure' as const, because('failure')],
})

/** A contradiction leads to the state in which a human decides. */
export const contradiction = (human = '#needsHuman') => ({
  guard: 'contradicts' as const,
  target: human,
  ...stays,
})

export const orStays = (human?: string) => [contradiction(human), stays]

/** A step with the edges for its end and for its failure. */
export const runs = <S extends string, const Done, const Failed>(src: S, onDone: Done, onError: Failed) => ({
  src,
  id: src,
  onDone,
  onError,
})

/** A step that leads on, or leaves the run where it is. */
export const tries = <S extends string>(src: S, target: string, human?: string) =>
  runs(src, to(target), orStays(human))

/** Chooses the next node, or ends when none is left. */
export const choosesNode = (next: string, over: string) =>
  runs('chooseNode', [toIf('noneIsLeft', over), to(next)], orStays())

/** The operator's abort leads to the target. */
export const abortsTo = (target: string) => ({ ABORT: { target, actions: because('operator') } })

/** A resumed run takes no node down on an approval from before the interruption. */
export const asksAgain = (gate: string) => ({
  ASK_AGAIN: { target: `#gate.${gate}`, guard: { type: 'approvalIsVoid' as const, params: { gate } } },
})

/** A height signed twice needs a human, who has to find out which node signed; the nodes keep running. */
export const alarms = (human = '#needsHuman') => ({
  SIGNED_TWICE: { target: human, actions: 'noteSignedTwice' as const },
})

/** A gate weighs its evidence first; a failed weighing can be repeated. */
export const collectsEvidence = <S extends string>(src: S, gate: string) =>
  runs(src, { actions: { type: 'noteEvidence', params: { gate } } }, stays)

/** Evidence counts only while the run waits at the gate; a run that returns there is shown it again. */
export const forgets = (gate: string) => ({ type: 'forgetEvidence' as const, params: { gate } })

/** Notes that the run turns back, and why. */
export const because = (cause: ReturnCause) => ({ type: 'goBackBecause' as const, params: { cause } })
