import type { HookName } from '../base/names.ts'
import { anywhere, approves, collectsEvidence, forgets } from './common-edges.ts'
import { begun } from './common-rules.ts'
import type { Meta, Outcome, Phase, Question, RunInput, Tag } from './context.ts'
import type { StandingName } from './standing.ts'

// The frame of every procedure's table, and the kinds of states that all of them have.

type NoEdges = Record<never, never>

/** The meaning of a state, its tags, and its edges besides the ends of its step. */
interface Row<On> extends Meta {
  readonly tags?: Tag[]
  readonly on?: On
}

/** A table begins at `check`. An edge can name each state of the top level as `#name`. */
export const table = <const S extends Readonly<Record<string, object>>>(id: string, states: S) => ({
  id,
  context: ({ input }: { readonly input: RunInput }) => begun(input),
  initial: 'check',
  on: anywhere,
  states: Object.fromEntries(Object.entries(states).map(([name, one]) => [name, { id: name, ...one }])) as S,
})

/** Makes states of one kind: each has its sentence and its step, and `own` replaces fields of the kind. */
export const stateOf =
  <const On = NoEdges>(phase: Phase, standing: StandingName, tags: Tag[], on?: On) =>
  <const I, const Own = NoEdges>(says: string, invoke: I, own: Row<Own> = {}) => {
    const { tags: ownTags = tags, on: edges = on ?? {}, ...meta } = own
    return { meta: { phase, standing, says, ...meta }, tags: ownTags, invoke, on: edges as On & Own }
  }

/** The first state. It changes nothing, so an abort has nothing to undo. */
export const checks = <const I>(standing: StandingName, says: string, invoke: I) => ({
  meta: { phase: 'prepare', standing, says, hook: 'started' } as const,
  tags: ['reversible', 'untouched', 'preflight'] as Tag[],
  invoke,
  on: { ABORT: '#aborted' },
})

/** A gate weighs its evidence, shows it, and opens only for an approval of exactly that evidence. */
export const gate = <S extends string, const On>(
  name: string,
  step: S,
  { tags, on, ...meta }: Meta & { readonly asks: Question; readonly tags: Tag[]; readonly on: On },
) => ({
  meta: { phase: 'gate' as const, ...meta },
  tags,
  invoke: collectsEvidence(step, name),
  exit: forgets(name),
  on,
})

interface OnlyGate<On> extends Pick<Question, 'title' | 'typing' | 'givesUp'> {
  readonly standing: StandingName
  readonly says: string
  /** The state after the approval, and what becomes irreversible on the way there. */
  readonly opens: string
  readonly irreversible: string
  readonly on: On
}

/** The state `gate` of a procedure that asks once, between its preparations and its work. */
export function onlyGate<S extends string, const On>(name: string, step: S, row: OnlyGate<On>) {
  const { standing, says, opens, irreversible, on, ...question } = row
  const only = gate(name, step, {
    standing,
    says,
    hook: 'prepared',
    asks: { of: 'after', ...question },
    tags: ['reversible', 'waiting', 'preflight'],
    on: { ...on, APPROVE: approves(name, opens, irreversible) },
  })
  return { initial: name, states: { [name]: only } }
}

/** The sentence of a final state, and the outcome of the run. */
type End = Outcome & { readonly says: string }

/** A final state. */
export const ends = (hook: HookName, standing: StandingName, tag: Tag, { says, ...outcome }: End) => ({
  type: 'final' as const,
  meta: { phase: 'end' as const, standing, says, outcome, hook },
  tags: [tag],
})

export const aborted = (standing: StandingName, words: Pick<End, 'says' | 'tells'>) =>
  ends('aborted', standing, 'reversible', { name: 'aborted', went: 'back', ...words })

const undecided: Outcome = {
  name: 'needsHuman',
  went: 'nowhere',
  tells: '{chain} needs your attention: evha found contradictory evidence, and starts nothing more.',
}

/** The evidence contradicts itself, and only a person can decide how to continue. */
export const needsHuman = <const On>(says: string, on: On, tags: Tag[] = ['unsafe']) => ({
  meta: { phase: 'end', standing: 'unknown', says, outcome: undecided, hook: 'needsHuman' } as const,
  tags,
  on,
})

/** The same after the point of no return: the nodes keep running, and a resume continues at `target`. */
export const unclear = (says: string, target: string) => ({
  id: 'unclear',
  ...needsHuman(says, { RESUME: { target, actions: 'voidApprovals' } }, ['unsafe', 'irreversible']),
})
