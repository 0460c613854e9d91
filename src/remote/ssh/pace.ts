import { median } from '../../base/median.ts'

/** A waiting shell of an idle host has started a command by then, also far away. */
const usualStartMs = 100
const startsKept = 9
const slownessMax = 5
/** A quicker login shell fits into every limit. */
const slowSessionMs = 1_000
/** A host that has answered may be silent for so many connection timeouts. */
const patientTimeouts = 3

/** How slow one host is, by what evha has measured there. Time limits follow it. */
export class Pace {
  /** The chain is stopped, so evha gives a silent host no extra time. */
  isUrgent = false
  readonly #patienceMs: number
  #startsMs: number[] = []
  #sessionMs = 0

  constructor(connectTimeoutMs: number) {
    this.#patienceMs = patientTimeouts * connectTimeoutMs
  }

  /** A waiting shell took this long to start a command. */
  started(ms: number): void {
    this.#startsMs = [...this.#startsMs.slice(1 - startsKept), ms]
  }

  /** A new session took this long, with its login shell. One quick session does not undo a slow one. */
  opened(ms: number): void {
    this.#sessionMs = Math.max(ms, this.#sessionMs * 0.8)
  }

  /** From 1 for an idle host up to 5. */
  get slowness(): number {
    if (this.#startsMs.length === 0) return 1
    return Math.min(slownessMax, Math.max(1, median(this.#startsMs) / usualStartMs))
  }

  /** The time to allow for one more session; 0 where sessions are quick. */
  get slackMs(): number {
    return this.#sessionMs < slowSessionMs ? 0 : 2 * this.#sessionMs
  }

  /** The limit of a command on this host. */
  limitMs(usualMs: number): number {
    return usualMs * (this.isUrgent ? 1 : this.slowness) + this.slackMs
  }

  /** How long the host may be silent after it has shown that it is up. */
  patienceMs(urgentMs: number): number {
    return Math.max(this.isUrgent ? urgentMs : this.#patienceMs, this.slackMs)
  }
}
