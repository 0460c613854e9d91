import { sizeInWords } from '../../../base/byte-words.ts'
import { median } from '../../../base/median.ts'
import { duration } from '../../../base/time-words.ts'
import type { StepContext } from '../../step.ts'

/** A line of progress at most this often. */
const tellEveryMs = 1_000

/** Reports the progress of a pass in bytes read from the source: moved, rate, time left. Says nothing if the pass ends within a second. */
export class PassProgress {
  readonly #context: Pick<StepContext, 'now' | 'passing'>
  readonly #what: string
  readonly #total: number
  readonly #moved: number[]
  readonly #readMs: number[] = []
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
    if (nowMs - this.#toldMs < tellEveryMs) return
    this.#toldMs = nowMs
    this.#context.passing(this.#line(nowMs))
  }

  /** Notes how long the digests and the sync of one piece took. */
  read(ms: number): void {
    this.#readMs.push(ms)
  }

  #line(nowMs: number): string {
    const moved = this.#moved.reduce((sum, one) => sum + one, 0)
    const perSecond = (moved / (nowMs - this.#startedMs)) * 1_000
    // Headers and block padding come on top of the content.
    const left = Math.max(0, this.#total - moved)
    // Each piece is read beside the copy of the next, so the rate has all but the last.
    const leftSeconds = Math.ceil(left / perSecond + median(this.#readMs) / 1_000)
    const eta = perSecond > 0 ? `, about ${duration(leftSeconds * 1_000)} left` : ''
    return `${this.#what}: ${sizeInWords(moved)} of ${sizeInWords(Math.max(this.#total, moved))} at ${sizeInWords(Math.round(perSecond))}/s${eta}`
  }
}
