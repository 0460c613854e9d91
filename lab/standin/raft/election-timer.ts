import { nodeTiming } from '../../../src/evnode/config/timing.ts'
import { SteadyClock } from './steady-clock.ts'

/** A member's ticks, and the time until which it waits for a leader or for votes. */
export class ElectionTimer {
  readonly clock: SteadyClock
  readonly #tickMs: number
  #deadlineMs = 0
  #ticking: NodeJS.Timeout | undefined

  /** Ticks often enough for a lease of this length. */
  constructor(leaseMs: number) {
    this.#tickMs = Math.min(20, Math.max(5, leaseMs / 8))
    // The lab runs many nodes on few cores, so a member with the node's own timeouts may pause without consequences.
    // With tighter ones its pauses count, as they would in the real node on a busy host (node.md: Raft timeouts).
    const stallsCount = leaseMs < nodeTiming.leaseMs
    this.clock = new SteadyClock(this.#tickMs, stallsCount ? Number.POSITIVE_INFINITY : 2 * this.#tickMs)
  }

  start(onTick: () => void): void {
    this.#ticking = setInterval(() => {
      this.clock.advance()
      onTick()
    }, this.#tickMs)
  }

  stop(): void {
    clearInterval(this.#ticking)
  }

  /** Sets a deadline between once and twice the base from now, so that members do not campaign at the same moment. */
  restart(baseMs: number): void {
    this.#deadlineMs = this.clock.nowMs + baseMs * (1 + Math.random())
  }

  get isOver(): boolean {
    return this.clock.nowMs >= this.#deadlineMs
  }
}
