import { assign, fromPromise } from 'xstate'
import type { Failure } from '../base/errors.ts'
import type { MachineEvent, Meta, ReturnCause, RunContext, RunInput, Tag } from './context.ts'

// Shared by the tables of all procedures: their steps run nothing here, and a gate opens only for the evidence that it
// shows.

/** The machine decides and runs nothing; the runner provides the steps. */
const step = fromPromise<unknown>(() =>
  Promise.reject(new Error('steps are run by the runner, not by the machine')),
)

/** The steps of a table, by name. */
export const stepsNamed = <S extends string>(names: readonly S[]) =>
  Object.fromEntries(names.map((name) => [name, step])) as Record<S, typeof step>

/** The types of a table whose memory is `C`. */
export const typesOf = <C extends RunContext>() => ({
  context: {} as C,
  events: {} as MachineEvent,
  input: {} as RunInput,
  meta: {} as Meta,
  tags: {} as Tag,
})

/** The initial memory of a run. */
export const begun = (input: RunInput) => ({
  ...input,
  attempt: 1,
  facts: {},
  evidence: {},
  approvals: {},
  failure: null,
  returnCause: null,
  returnFailure: null,
  signedTwice: null,
  rollbackBegan: false,
})

/** The step and the value of an invoked step's done or error event. */
export function endOf(event: { readonly type: string }): { step: string; value: unknown } {
  const name = event.type.split('.').at(-1) ?? ''
  const ended = event as { output?: unknown; error?: unknown }
  return { step: name, value: 'output' in ended ? ended.output : ended.error }
}

interface ConditionArguments {
  readonly context: RunContext
  readonly event: MachineEvent
}

export const commonConditions = {
  /** The approval names this chain and the digest that the gate shows now. */
  approvalHolds: ({ context, event }: ConditionArguments, { gate }: { gate: string }) =>
    event.type === 'APPROVE' &&
    event.gate === gate &&
    event.chain === context.chain &&
    event.digest !== '' &&
    event.digest === context.evidence[gate],
  approvalIsVoid: ({ context }: ConditionArguments, { gate }: { gate: string }) =>
    context.approvals[gate] === undefined,
  isGate: ({ event }: ConditionArguments, { gate }: { gate: string }) =>
    event.type === 'DECLINE' && event.gate === gate,
  contradicts: ({ event }: ConditionArguments) =>
    (endOf(event).value as Failure | undefined)?.kind === 'contradiction',
  /** The step that chooses the next node found none. */
  noneIsLeft: ({ event }: ConditionArguments) =>
    (endOf(event).value as { readonly next?: string | null } | undefined)?.next === null,
  /** The operator wants the end of the run, whatever else led back. */
  byOperator: ({ context }: ConditionArguments) => context.returnCause === 'operator',
}

/** An action that changes the run's memory. */
const notes = assign<RunContext, MachineEvent, undefined, MachineEvent, never>
const notesOfGate = assign<RunContext, MachineEvent, { gate: string }, MachineEvent, never>
const notesOfCause = assign<RunContext, MachineEvent, { cause: ReturnCause }, MachineEvent, never>

/**
 * The next attempt keeps only these facts and gets a new number, so that late events of the earlier attempt do not
 * count.
 */
export const nextTry = (lasting: readonly string[]) =>
  notes(({ context }) => ({
    attempt: context.attempt + 1,
    returnCause: null,
    returnFailure: null,
    approvals: {},
    evidence: {},
    failure: null,
    facts: Object.fromEntries(Object.entries(context.facts).filter(([name]) => lasting.includes(name))),
  }))

export const commonActions = {
  noteFacts: notes(({ context, event }) => {
    const { step: name, value } = endOf(event)
    return { facts: { ...context.facts, [name]: value ?? null }, failure: null }
  }),
  noteEvidence: notesOfGate(({ context, event }, { gate }) => {
    const { step: name, value } = endOf(event)
    const { digest = '', renews } = (value ?? {}) as { digest?: string; renews?: object }
    return {
      facts: { ...context.facts, ...renews, [name]: value ?? null },
      failure: null,
      evidence: { ...context.evidence, [gate]: digest },
    }
  }),
  forgetEvidence: notesOfGate(({ context }, { gate }) => {
    const { [gate]: _, ...evidence } = context.evidence
    return { evidence }
  }),
  noteApproval: notes(({ context, event }) => {
    if (event.type !== 'APPROVE') return {}
    const { type: _, ...approval } = event
    return { approvals: { ...context.approvals, [event.gate]: approval } }
  }),
  noteFailure: notes(({ event }) => ({ failure: endOf(event).value as Failure })),
  noteReason: notes(({ event }) =>
    'failure' in event && event.failure !== undefined ? { failure: event.failure } : {},
  ),
  clearFailure: notes({ failure: null }),
  voidApprovals: notes({ approvals: {}, evidence: {}, failure: null }),
  noteSignedTwice: notes(({ event }) => {
    if (event.type !== 'SIGNED_TWICE') return {}
    const { failure, heights, seen, proofs } = event
    return { failure, signedTwice: { heights, seen, proofs } }
  }),
  goBackBecause: notesOfCause(({ context }, { cause }) => ({
    // An operator's request means the end of the run, even if another cause came first.
    returnCause: cause === 'operator' ? cause : (context.returnCause ?? cause),
    returnFailure: context.returnFailure ?? context.failure,
  })),
}
