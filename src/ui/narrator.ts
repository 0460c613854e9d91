import type { Failure } from '../base/errors.ts'
import type { StateView } from '../machine/decider.ts'
import type { Observer, OpenWindow } from '../run/observer.ts'
import type { Detail } from '../step-kit/step.ts'
import { widthOf, wrap } from './columns.ts'
import { duration } from './figures.ts'
import { printable } from './printable.ts'
import { type Palette, plain, type TextSink } from './style.ts'

/** The run for the narrator. */
export type OpenedRun = Parameters<Observer['opened']>[0]

const phaseWidth = 10
/** How often a progress line is printed. */
const passingEveryMs = 5_000
const indent = ' '.repeat(phaseWidth)

/**
 * Reports a run line by line: each state with its sentence, its progress, its duration and its failures. It only adds
 * lines, so a terminal and a log get the same text and nothing disappears.
 */
export class Narrator implements Observer {
  readonly #out: TextSink
  readonly #palette: Palette
  /** The opened run; null before there is one. */
  run: OpenedRun | null = null
  /** The present state of the run. */
  state: StateView | null = null
  /** The title of the rehearsal's part that runs; '' outside of a rehearsal. */
  part = ''
  #lastProgress = ''
  #passedMs = 0

  constructor(out: TextSink, palette: Palette = plain) {
    this.#out = out
    this.#palette = palette
  }

  /** A part of a rehearsal begins; '' ends the last one. */
  rehearses(part: string): void {
    this.part = part
    if (part !== '') this.#write(`\n${this.#palette.strong(part)}`)
  }

  opened(run: OpenedRun): void {
    this.run = run
    const verb = run.resumed ? 'resuming' : 'beginning'
    this.#write(`${verb} run ${this.#palette.strong(printable(run.id))}`)
    this.#write(`journal and log: ${run.dir}`)
  }

  entered(state: StateView, _window: OpenWindow | null): void {
    this.state = state
    this.#lastProgress = ''
    const [first = '', ...rest] = this.#wrapped(state.says)
    this.#write(
      `${this.#phase(state)((this.part === '' ? state.phase : 'rehearsal').padEnd(phaseWidth))}${first}`,
    )
    for (const line of rest) this.#write(indent + line)
  }

  progress(text: string, _weight?: Detail): void {
    if (text === this.#lastProgress) return
    this.#lastProgress = text
    for (const line of this.#wrapped(text)) this.#write(indent + this.#palette.dim(line))
  }

  passing(text: string): void {
    const nowMs = Date.now()
    if (nowMs - this.#passedMs < passingEveryMs) return
    this.#passedMs = nowMs
    this.progress(text)
  }

  heights(_newest: Readonly<Record<string, number>>): void {
    // Heights are not printed here; the journal and `status --watch` have them.
  }

  /** Prints lines from other code. */
  say(lines: readonly string[]): void {
    if (lines.length > 0) this.#write(lines.join('\n'))
  }

  /** Gives the terminal to other code for a while. */
  aside<T>(work: () => Promise<T>): Promise<T> {
    return work()
  }

  /** Ends the reports. */
  end(): void {}

  left(_state: StateView, durationMs: number): void {
    const mark = this.#out.isTTY === true ? '✓' : 'ok'
    this.#write(`${indent}${this.#palette.good(mark)} ${duration(durationMs)}`)
  }

  failed(_state: StateView, failure: Failure, willRetry: boolean): void {
    // The last lines of the run say what it changed and what to type.
    for (const line of this.#wrapped(failure.message)) this.#write(indent + this.#palette.bad(line))
    if (willRetry) this.#write(`${indent}evha tries again by itself`)
  }

  #phase(state: StateView): (text: string) => string {
    if (state.tags.has('unsafe')) return this.#palette.bad
    if (state.tags.has('chain-stopped')) return this.#palette.warn
    return this.#palette.strong
  }

  #wrapped(text: string): string[] {
    return wrap(printable(text), widthOf(this.#out) - phaseWidth)
  }

  #write(line: string): void {
    this.#out.write(`${line}\n`)
  }
}
