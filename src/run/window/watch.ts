import { setMaxListeners } from 'node:events'
import type { Advice } from '../../base/advice.ts'
import { EvhaError, type Failure, failureOf } from '../../base/errors.ts'
import type { SignedTwice } from '../../machine/context.ts'
import type { StateView } from '../../machine/decider.ts'
import type { StepContext, WatchResult } from '../../step-kit/step.ts'
import { ChainInspection } from '../../steps/migrate/watch/inspect.ts'
import type { Clock } from '../clock.ts'

/** The interval between two rounds over nodes and DA. */
const everyMs = 1_000

/** A height that was signed twice, and the failure of the run. */
export type Alarm = SignedTwice & { readonly failure: Failure }

/** An empty alarm, to ask the machine whether it would react to one. */
export const noAlarm: Alarm = { heights: [], seen: [], proofs: [], failure: failureFor([], '') }

/**
 * Watches the chain from before the stop to the end of the soak, beside the run's steps: heads and headers of all nodes
 * and of DA. A height with two signatures raises an alarm, which is final.
 */
export class Watch {
  readonly #hint: Advice
  readonly #clock: Clock
  readonly #contextOf: (view: StateView, signal: AbortSignal) => StepContext
  readonly #alarm = new AbortController()
  readonly #look = new ChainInspection()
  #view: StateView | null = null
  #over: AbortController | null = null
  #ended: Promise<void> = Promise.resolve()
  #waiting: (() => void)[] = []
  #hasFailed = false

  /** `hint`: what the operator has to do after a height was signed twice. */
  constructor(hint: Advice, clock: Clock, contextOf: (view: StateView, signal: AbortSignal) => StepContext) {
    this.#hint = hint
    this.#clock = clock
    this.#contextOf = contextOf
    setMaxListeners(0, this.#alarm.signal)
  }

  /** Starts and stops with the state of the run. */
  follow(view: StateView): void {
    this.#view = view
    if (!isWatchedIn(view)) this.#stop()
    else if (this.#over === null && this.alarm === null) this.#start()
  }

  /** Aborts with the alarm. */
  get signal(): AbortSignal {
    return this.#alarm.signal
  }

  /** null while every height has one header. */
  get alarm(): Alarm | null {
    const { signatures } = this.#look
    const heights = signatures.twice()
    if (heights.length === 0) return null
    const seen = signatures.told()
    return { heights, seen, proofs: signatures.proofs(), failure: failureFor(seen, this.#hint) }
  }

  /** Resolves at the end of a whole round that begins after this call. */
  async watched(): Promise<WatchResult> {
    // The present round began before the call.
    for (let round = 0; round < 2; round++)
      await new Promise<void>((resolve) => {
        if (this.#over === null) resolve()
        else this.#waiting.push(resolve)
      })
    return { daRead: this.#look.daRead }
  }

  async end(): Promise<void> {
    this.#stop()
    await this.#ended
  }

  #start(): void {
    const over = new AbortController()
    setMaxListeners(0, over.signal)
    this.#over = over
    this.#ended = this.#ended.then(() => this.#rounds(over.signal))
  }

  #stop(): void {
    this.#over?.abort()
    this.#over = null
    this.#release()
  }

  #release(): void {
    const waiting = this.#waiting
    this.#waiting = []
    for (const go of waiting) go()
  }

  async #rounds(over: AbortSignal): Promise<void> {
    while (!over.aborted && this.#view !== null) {
      const context = this.#contextOf(this.#view, over)
      // A failed round ends neither the run nor the watch; the first failure is reported.
      await this.#look.round(context).catch((thrown: unknown) => {
        if (over.aborted || this.#hasFailed) return
        this.#hasFailed = true
        context.tell(
          `evha could not read the nodes to check for heights signed twice: ${failureOf(thrown).message}`,
        )
      })
      if (this.#look.signatures.twice().length > 0) {
        this.#alarm.abort()
        this.#stop()
        return
      }
      this.#release()
      await this.#clock.sleep(everyMs, over).catch(() => undefined)
    }
  }
}

/** The table marks these states. The proposer's address is known after the run's first inspection. */
const isWatchedIn = ({ tags, context }: StateView): boolean =>
  tags.has('watched') && context.facts['check'] !== undefined

function failureFor(seen: readonly string[], hint: Advice): Failure {
  return failureOf(
    new EvhaError({
      kind: 'contradiction',
      message: seen.join('; '),
      changedAnything: 'yes',
      retryable: false,
      hint,
    }),
  )
}
