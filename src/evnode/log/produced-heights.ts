/** Successive heights, and the times of their first and last line. */
interface Run {
  from: number
  to: number
  fromMs: number
  toMs: number
}

/** A run is one term as the leader, so a log rarely has more. */
const runsMax = 1_000

/**
 * `new`: above all heights before it. `again`: the node has produced this height a second time. `out of order`: the
 * line is older than those before it, or repeats one of them.
 */
export type Sighting = 'new' | 'again' | 'out of order'

/** The heights that a log calls produced, in whatever order its lines come. */
export class ProducedHeights {
  readonly #runs: Run[] = []
  #highest = Number.NEGATIVE_INFINITY
  #latestMs = Number.NaN

  /** Without a date `atMs` is NaN, and every comparison with it is false. */
  add(height: number, atMs = Number.NaN): Sighting {
    const isLater = atMs > this.#latestMs
    if (!(atMs <= this.#latestMs)) this.#latestMs = atMs
    const isNew = height > this.#highest
    const known = isNew ? undefined : this.#runs.findLast(({ from, to }) => from <= height && height <= to)
    if (known !== undefined) return known.fromMs <= atMs && atMs <= known.toMs ? 'out of order' : 'again'
    this.#keep(height, atMs)
    if (!isNew) return isLater ? 'again' : 'out of order'
    this.#highest = height
    return 'new'
  }

  #keep(height: number, atMs: number): void {
    const run = this.#runs.at(-1)
    if (run?.to === height - 1) Object.assign(run, { to: height, toMs: atMs })
    else if (run?.from === height + 1) Object.assign(run, { from: height, fromMs: atMs })
    else this.#runs.push({ from: height, to: height, fromMs: atMs, toMs: atMs })
    if (this.#runs.length > runsMax) this.#runs.shift()
  }
}
