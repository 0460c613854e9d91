import type { Failure } from '../../base/errors.ts'
import type { Journal } from '../../journal/journal.ts'
import {
  advance,
  ignores,
  type RunEvent,
  type Snapshot,
  type StateView,
  viewOf,
} from '../../machine/decider.ts'
import { unsettled } from '../state/rebuild.ts'

/**
 * The state of a run. The journal gets each event and each end of a step before the machine, so a replay of the journal
 * leads to the same state.
 */
export class RunState {
  readonly #journal: Journal
  #snapshot: Snapshot

  constructor(journal: Journal, snapshot: Snapshot) {
    this.#journal = journal
    this.#snapshot = snapshot
  }

  get view(): StateView {
    return viewOf(this.#snapshot)
  }

  /** True when the present state has no edge for the event. */
  refuses(event: RunEvent): boolean {
    return ignores(this.#snapshot, event)
  }

  /**
   * An event other than the end of a step. While the chain waits, an approval goes to the disk with the next intent,
   * which follows at once.
   */
  give(event: RunEvent): void {
    const entry = { type: 'event', event: { ...event } } as const
    if (event.type === 'APPROVE' && this.#isStopped) this.#journal.appendWithNext(entry)
    else this.#journal.append(entry)
    this.#snapshot = advance(this.#snapshot, event)
  }

  /** A step begins. True when an earlier try of it has no outcome, so its effect may have happened. */
  begin(run: string, step: string): boolean {
    const wasUnsettled = unsettled(this.#journal.records) === step
    const { attempt } = this.view.context
    this.#journal.append({ type: 'intent', step, attempt, key: `${run}/${attempt}/${step}` })
    return wasUnsettled
  }

  /**
   * A step is done. An outcome announces nothing, so while the chain waits it goes to the disk with the next intent,
   * before any other effect.
   */
  done(step: string, output: unknown): void {
    const { attempt } = this.view.context
    const outcome = { type: 'outcome', step, attempt, ok: true, output } as const
    if (this.#isStopped) this.#journal.appendWithNext(outcome)
    else this.#journal.append(outcome)
    this.#snapshot = advance(this.#snapshot, { type: 'STEP_DONE', step, output })
  }

  failed(step: string, failure: Failure): void {
    const { attempt } = this.view.context
    this.#journal.append({ type: 'outcome', step, attempt, ok: false, failure })
    this.#snapshot = advance(this.#snapshot, { type: 'STEP_FAILED', step, failure })
  }

  /** A step was ended from outside. The machine stays where it is, and gets the reason as an event. */
  interrupted(step: string): void {
    this.#journal.append({ type: 'outcome', step, attempt: this.view.context.attempt, ok: false })
  }

  get #isStopped(): boolean {
    return this.view.tags.has('chain-stopped')
  }
}
