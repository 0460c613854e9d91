import { assign, setup } from 'xstate'
import { type Decision, type Gate, type StepName, stepNames } from '../../base/names.ts'
import { commonActions, commonConditions, endOf, nextTry, stepsNamed, typesOf } from '../common-rules.ts'
import type { MachineEvent, RunContext } from '../context.ts'

/** The preparations during the running chain. All other facts belong to one attempt, and the next one forgets them. */
const lasting: readonly StepName[] = ['check', 'preparePeers', 'copySigner', 'seedData', 'smoke']

/** The memory of a migration. */
type Context = RunContext<StepName, Gate>

function decisionIn(event: { readonly type: string }): Decision | undefined {
  return (endOf(event).value as { decision?: Decision } | undefined)?.decision
}

/** Steps whose fact contains the decision. */
const deciders = ['decide', 'readDecision', 'returnDecision'] as const satisfies readonly StepName[]

/** True once a step has read or written the decision as committed. */
export function everCommitted(context: Context): boolean {
  return deciders.some(
    (name) => (context.facts[name] as { decision?: Decision } | undefined)?.decision === 'committed',
  )
}

/** The operator declined a rollback that has not begun. */
const declinesRollback = (context: Context, event: MachineEvent) =>
  event.type === 'DECLINE' && event.gate === 'rollback' && !context.rollbackBegan

/** True while the operator can still give up a rollback for the cluster. */
export const mayGoForward = ({ signedTwice, facts }: Pick<Context, 'signedTwice' | 'facts'>) =>
  signedTwice === null && facts.moveRaftDirs === undefined

/** Conditions, actions and steps by name, so that table.ts reads like a runbook. */
export const rules = setup({
  types: typesOf<Context>(),
  actors: stepsNamed(stepNames),
  guards: {
    ...commonConditions,
    /** The operator declined the rollback, and every node was started before. */
    declinedBesideAll: ({ context, event }) =>
      declinesRollback(context, event) && context.facts.startRest !== undefined,
    /** The operator declined the rollback, and a quorum was started before. */
    declinedBesideQuorum: ({ context, event }) =>
      declinesRollback(context, event) && context.facts.startQuorum !== undefined,
    /** The operator declined the rollback, and only the warm nodes were started. */
    declinedBesideWarm: ({ context, event }) => declinesRollback(context, event),
    /**
     * The cluster may start again unchanged: nothing in it was signed twice, and its Raft directories are still in
     * place. After they are moved, the single sequencer may have been started.
     */
    choosesForward: ({ context, event }) =>
      event.type === 'DECLINE' && event.gate === 'unseen' && mayGoForward(context),
    windowOverran: ({ event }) => event.type === 'RESUME' && event.windowOverran,
    isCommitted: ({ event }) => decisionIn(event) === 'committed',
    isReturned: ({ event }) => decisionIn(event) === 'returned',
    wasCommitted: ({ context }) => everCommitted(context),
    neverCommitted: ({ context }) => !everCommitted(context),
  },
  actions: {
    ...commonActions,
    noteRollback: assign({ rollbackBegan: true }),
    /** A quorum runs again, so the way forward is open as before, and the rest must join again. */
    noteForward: assign(({ context }) => {
      const { startRest: _, restoreBest: _best, weighUnseen: _unseen, ...facts } = context.facts
      return { rollbackBegan: false, facts }
    }),
    /** The ranking that the gate showed replaces the one that could not be finished. */
    takeRanking: assign(({ context }) => ({
      facts: {
        ...context.facts,
        rankStores: (context.facts.weighUnseen as { ranked?: unknown } | undefined)?.ranked ?? null,
      },
    })),
    nextAttempt: nextTry(lasting),
  },
})
