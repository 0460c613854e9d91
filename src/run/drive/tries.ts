import type { Failure } from '../../base/errors.ts'
import type { StateView } from '../../machine/decider.ts'
import type { Host } from '../../step-kit/step.ts'
import { silentAmong } from '../state/lost-hosts.ts'
import { budgetCounts } from '../window/window-budget.ts'

/** A state that insists repeats a failed step this many times, with this pause. */
const triesMax = 5
const pauseMs = 1_000
/** A rebooting machine is back within minutes. */
const awayMaxMs = 5 * 60_000
const awayPauseMs = 5_000

/** The next try after a failure. */
export interface NextTry {
  readonly pauseMs: number
  /** The host for which the run waits; null when the state insists. */
  readonly away: string | null
}

/** The tries of one state, and the time a host was away. */
export class Tries {
  #count = 0
  /** Tries after which the host was back already. Those while it was away do not count here. */
  #returns = 0
  #awaySinceMs: number | null = null

  /** The next try after a failure that did not move the run; null when the drive ends. */
  async next(
    view: StateView,
    failure: Failure,
    hosts: readonly Host[],
    nowMs: number,
  ): Promise<NextTry | null> {
    this.#count += 1
    if (!failure.retryable) return null
    if (view.tags.has('insist') && this.#count < triesMax) return { pauseMs, away: null }
    // At the first inspection a silent host probably has a misspelt name; in the window the budget sets the limit.
    if (view.tags.has('untouched') || budgetCounts(view)) return null
    this.#awaySinceMs ??= nowMs
    if (nowMs - this.#awaySinceMs >= awayMaxMs) return null
    const [away = null] = await silentAmong(hosts)
    // The host is back already, so the step continues at once.
    if (away === null)
      return failure.kind === 'unreachable' && ++this.#returns < triesMax ? { pauseMs, away } : null
    return { pauseMs: view.tags.has('chain-stopped') ? pauseMs : awayPauseMs, away }
  }
}

export const waitingFor = (host: string) =>
  `${host} does not answer, maybe because it reboots. evha waits up to ${awayMaxMs / 60_000} min for it. Ctrl-C ends the wait`
