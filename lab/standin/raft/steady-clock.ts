/**
 * A clock that stops while this process does not run. Leases and elections use it, so that a paused process does not
 * mistake its own silence for that of the others: after a pause it reads the waiting messages before more time passes.
 */
export class SteadyClock {
  readonly #stepMaxMs: number
  #nowMs = 0
  #readMs = performance.now()

  /** Infinity for `stepMaxMs` means that every pause counts. */
  constructor(tickMs: number, stepMaxMs = 2 * tickMs) {
    this.#stepMaxMs = stepMaxMs
  }

  /** Called once a tick. */
  advance(): void {
    const real = performance.now()
    this.#nowMs += Math.min(real - this.#readMs, this.#stepMaxMs)
    this.#readMs = real
  }

  /** Milliseconds since the beginning, as of the last tick. */
  get nowMs(): number {
    return this.#nowMs
  }
}
