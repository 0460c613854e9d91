import { advice, cited, textOf } from '../../base/advice.ts'
import type { Failure } from '../../base/errors.ts'
import type { StateView } from '../../machine/decider.ts'
import type { MigrationFacts } from '../../steps/migrate/facts.ts'
import type { Clock } from '../clock.ts'
import { type Deadline, untilDeadline } from '../deadline.ts'
import type { OpenWindow } from '../observer.ts'
import type { OpenRun } from '../state/open-run.ts'
import { windowDeadline } from '../state/rebuild.ts'

/**
 * The budget of a run's cutover window. It begins with the approval at the first gate and counts up to the decision.
 */
export class WindowBudget {
  readonly #run: Pick<OpenRun, 'journal' | 'runbook'>
  readonly #clock: Clock

  constructor(run: Pick<OpenRun, 'journal' | 'runbook'>, clock: Clock) {
    this.#run = run
    this.#clock = clock
  }

  /** The whole budget, ms. */
  get budgetMs(): number {
    return this.#run.runbook.window.budgetSeconds * 1_000
  }

  /** The end of the budget, epoch ms; null before the window opens. */
  get deadlineMs(): number | null {
    return windowDeadline(this.#run.journal.records, this.#run.runbook.window.budgetSeconds)
  }

  /** True once it is spent. */
  get isSpent(): boolean {
    const { deadlineMs } = this
    return deadlineMs !== null && this.#clock.now() >= deadlineMs
  }

  /** Why the run turns back at the end of the budget. */
  get whySpent(): Failure {
    return budgetSpent(this.#run.runbook.window.budgetSeconds)
  }

  /** The same when the budget ended while the gate waited for an answer. */
  get whyUnanswered(): Failure {
    const seconds = this.#run.runbook.window.budgetSeconds
    return {
      ...budgetSpent(seconds),
      message: `nobody answered at the gate before the downtime budget of ${seconds} s was used up`,
      hint: 'stay at the terminal in the next attempt: this gate comes seconds after the chain has stopped',
    }
  }

  /** The window for displays; null while the chain runs and the budget does not count. */
  openIn(view: StateView): OpenWindow | null {
    if (!budgetCounts(view) && !view.tags.has('chain-stopped')) return null
    const { stopSource } = view.context.facts as Partial<MigrationFacts>
    return {
      stoppedSinceMs: stopSource?.stopAtMs ?? null,
      deadlineMs: budgetCounts(view) ? this.deadlineMs : null,
    }
  }

  /**
   * Ends a step: before the point of no return at the end of the budget, after it only through the operator's
   * `stopNow`.
   */
  signalIn(view: StateView, stopNow: AbortSignal): Deadline {
    return untilDeadline(this.#clock, stopNow, budgetCounts(view) ? this.deadlineMs : null)
  }
}

/** True when the budget counts: in the window, and at the gate to the decision. */
export const budgetCounts = ({ tags }: StateView) => tags.has('budgeted')

const budgetSpent = (seconds: number): Failure => ({
  kind: 'budget',
  message: `the downtime budget of ${seconds} s is used up`,
  changedAnything: 'yes',
  retryable: true,
  hint: textOf(
    advice`${cited('report', { commands: true })} shows the slow step. ${cited('resume', { budget: 'SECONDS' })} tries again with a higher budget, and keeps the copies`,
  ),
})
