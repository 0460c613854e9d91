import { sizeInWords } from '../../base/byte-words.ts'
import { duration } from '../../base/time-words.ts'
import type { StepContext } from '../../step-kit/step.ts'
import { TimeLeft } from './time-left.ts'

/** A line of progress at most this often. */
const tellEveryMs = 1_000

/** Reports the progress of a pass in bytes read from the source: moved, rate, time left. Says nothing if the pass ends within a second. */
export class PassProgress {
  readonly #context: Pick<StepContext, 'now' | 'passing'>
  readonly #what: string
  readonly #total: number
  readonly #moved: number[]
  readonly #left = new TimeLeft()
  readonly #startedMs: number
  #toldMs: number

  /** `what` is done, in a word or two; `totals` is what each stream is expected to move, bytes. */
  constructor(context: Pick<StepContext, 'now' | 'passing'>, what: string, totals: readonly number[]) {
    this.#context = context
    this.#what = what
    this.#total = totals.reduce((sum, bytes) => sum + bytes, 0)
    this.#moved = totals.map(() => 0)
    this.#startedMs = context.now()
    this.#toldMs = this.#startedMs
  }

  /** Notes how many bytes of stream `k` have been moved so far. */
  moved(k: number, bytes: number): void {
    this.#moved[k] = bytes
    const nowMs = this.#context.now()
    const moved = this.#moved.reduce((sum, one) => sum + one, 0)
    this.#left.moved(nowMs - this.#startedMs, moved)
    if (nowMs - this.#toldMs < tellEveryMs) return
    this.#toldMs = nowMs
    this.#context.passing(this.#line(moved))
  }

  /** The digests and the sync of a piece begin. The returned function notes their end. */
  reading(): () => void {
    const ended = this.#left.reading(this.#context.now() - this.#startedMs)
    return () => ended(this.#context.now() - this.#startedMs)
  }

  #line(moved: number): string {
    // Headers and block padding come on top of the content.
    const total = Math.max(this.#total, moved)
    const leftMs = this.#left.msFor(total - moved)
    const eta =
      leftMs === null ? '' : `, about ${duration(Math.max(1, Math.round(leftMs / 1_000)) * 1_000)} left`
    const perSecond = Math.round(this.#left.bytesPerMs * 1_000)
    return `${this.#what}: ${sizeInWords(moved)} of ${sizeInWords(total)} at ${sizeInWords(perSecond)}/s${eta}`
  }
}
