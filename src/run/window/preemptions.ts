import type { MachineEvent } from '../../machine/context.ts'
import type { RunEvent } from '../../machine/decider.ts'
import type { DeadMen } from './dead-men.ts'
import { noAlarm, type Watch } from './watch.ts'

/** An event that takes precedence over the run's next work, with its reason. */
export type Preemption = Extract<MachineEvent, { readonly type: 'SIGNED_TWICE' | 'DEAD_MAN' }>

/**
 * Makes a step, a question or an answer void: a height that was signed twice, or a source that has gone back by itself.
 */
export class Preemptions {
  readonly #watch: Watch
  readonly #deadMen: DeadMen
  readonly #refuses: (event: RunEvent) => boolean

  /** `refuses`: true when the present state has no edge for the event. */
  constructor(watch: Watch, deadMen: DeadMen, refuses: (event: RunEvent) => boolean) {
    this.#watch = watch
    this.#deadMen = deadMen
    this.#refuses = refuses
  }

  /** A height was signed twice; null when none was, or the state ignores it. */
  get twice(): Preemption | null {
    const { alarm } = this.#watch
    return alarm === null ? null : this.#heeded({ type: 'SIGNED_TWICE', ...alarm })
  }

  /** The source has gone back by itself; null when it has not, or the state ignores it. */
  get back(): Preemption | null {
    const { failure } = this.#deadMen
    return failure === null ? null : this.#heeded({ type: 'DEAD_MAN', failure })
  }

  /** Abort a step that has become void. */
  get signals(): readonly AbortSignal[] {
    return [...this.#deadMen.signals, ...this.#alarms]
  }

  /** True when a height was signed twice and the state reacts to it. */
  get isAlarmed(): boolean {
    return this.#alarms.some(({ aborted }) => aborted)
  }

  /**
   * Empty while the decision is made or read, because its result comes first, and on a way back, because that leaves
   * only one writer.
   */
  get #alarms(): readonly AbortSignal[] {
    return this.#refuses({ type: 'SIGNED_TWICE', ...noAlarm }) ? [] : [this.#watch.signal]
  }

  #heeded(event: Preemption): Preemption | null {
    return this.#refuses(event) ? null : event
  }
}
