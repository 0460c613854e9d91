import type { MachineEvent, RunContext } from '../context.ts'
import {
  advance,
  begin,
  ignores,
  type RunEvent,
  type RunMachine,
  type Snapshot,
  type StateView,
  viewOf,
} from '../decider.ts'

/** A run with its machine's memory, and the rightful approvals, which the search notes itself. */
export interface EngineState {
  readonly id: number
  readonly snapshot: Snapshot
  readonly view: StateView
  /** Gates whose evidence was shown since the last resume. */
  readonly shown: readonly string[]
  /** Gates that were approved for the shown evidence in this attempt. */
  readonly approved: readonly string[]
  /** The result of each event, computed once. */
  readonly moves: Map<string, EngineState>
}

/** The parts of a subject that decide the course of a run, whatever its hosts are like. */
export interface Guided {
  readonly machine: RunMachine
  /**
   * The parts of the context that the conditions read, besides the gates' evidence; runs that differ in them are kept
   * apart.
   */
  remembers(context: RunContext): readonly unknown[]
  /** The states that the approval of each gate covers. */
  readonly reaches: Readonly<Record<string, (view: StateView) => boolean>>
}

export const chain = 'the-chain'

const nobody = { shown: [], approved: [] } as const

/** Every reachable state of the real machine, found by sending it events; the search has no copy of the table. */
export class Pilots {
  readonly #subject: Guided
  readonly #known = new Map<string, EngineState>()

  constructor(subject: Guided) {
    this.#subject = subject
  }

  get all(): IterableIterator<EngineState> {
    return this.#known.values()
  }

  begin(): EngineState {
    return this.#meet(begin({ chain, source: 'node-1', nodes: 5 }, this.#subject.machine), nobody)
  }

  /** The pilot after the event; the same one when the machine ignores the event. */
  move(from: EngineState, name: string, event: RunEvent): EngineState {
    const known = from.moves.get(name)
    if (known !== undefined) return known
    const to = ignores(from.snapshot, event) ? from : this.#take(from, event)
    from.moves.set(name, to)
    return to
  }

  #take(from: EngineState, event: RunEvent): EngineState {
    const snapshot = advance(from.snapshot, event)
    return this.#meet(snapshot, this.#noted(from, event, viewOf(snapshot)))
  }

  #meet(snapshot: Snapshot, notes: Pick<EngineState, 'shown' | 'approved'>): EngineState {
    const view = viewOf(snapshot)
    const key = `${view.path} ${this.#remembered(snapshot)} ${notes.shown.join()} ${notes.approved.join()}`
    const known = this.#known.get(key)
    if (known !== undefined) return known
    const pilot = { id: this.#known.size, snapshot, view, ...notes, moves: new Map<string, EngineState>() }
    this.#known.set(key, pilot)
    return pilot
  }

  /** Everything in the context that the conditions read; a test compares them with this list. */
  #remembered({ context }: Snapshot): string {
    return [...this.#subject.remembers(context), ...Object.entries(context.evidence).sort()].join()
  }

  /** The search's own notes of shown and approved gates after an event. */
  #noted(from: EngineState, event: RunEvent, to: StateView): Pick<EngineState, 'shown' | 'approved'> {
    const stays = to.path === from.view.path && event.type !== 'RESUME'
    const gateEvidence = event.type === 'STEP_DONE' && event.step === from.view.work ? from.view.gate : null
    const shown = stays ? including(from.shown, gateEvidence) : []
    const given = event.type === 'APPROVE' && isRight(from, event) ? event.gate : null
    const before = event.type === 'RESUME' ? from.approved.filter((gate) => gate !== 'commit') : from.approved
    const { reaches } = this.#subject
    return { shown, approved: including(before, given).filter((gate) => reaches[gate]?.(to) === true) }
  }
}

const including = (list: readonly string[], gate: string | null) =>
  gate === null || list.includes(gate) ? list : [...list, gate].sort()

/** An approval is right when it names this chain, its own gate, and the evidence that the gate shows. */
export function isRight({ view, shown }: EngineState, event: MachineEvent & { type: 'APPROVE' }): boolean {
  return (
    view.gate === event.gate &&
    shown.includes(event.gate) &&
    event.chain === chain &&
    event.digest === digestOf(event.gate)
  )
}

export const digestOf = (gate: string) => `evidence of ${gate}`

export const approval = (gate: string, wrong: { chain?: string; digest?: string } = {}) =>
  ({ type: 'APPROVE', gate, chain, digest: digestOf(gate), by: 'terminal', ...wrong }) as const

export const failedWith = {
  message: 'it did not work',
  changedAnything: 'unknown',
  retryable: true,
  hint: '',
} as const

export const failedStep = (step: string, kind: 'failed' | 'contradiction'): RunEvent => ({
  type: 'STEP_FAILED',
  step,
  failure: { kind, ...failedWith },
})
