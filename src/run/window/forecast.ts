import { type WindowPart, windowPartNames } from '../../base/names.ts'
import type { StateView } from '../../machine/decider.ts'
import type { PredictedPart } from '../../step-kit/window-figures.ts'
import { isBudgeted } from '../../steps/migrate/cutover/startable.ts'
import type { MigrationFacts } from '../../steps/migrate/facts.ts'
import { seconds, withReplayLeft } from '../../steps/migrate/gates/prediction.ts'
import type { Clock } from '../clock.ts'

const everyMs = 1_000

/** An open window: the end of its budget, epoch ms, and the whole budget. */
interface Window {
  readonly deadlineMs: number
  readonly budgetMs: number
}

/** The data of a line, from the moment when the state was entered. */
interface ForecastInput {
  readonly parts: readonly PredictedPart[]
  readonly spends: readonly WindowPart[]
  readonly view: StateView
  readonly window: Window
}

/**
 * The predicted time of the cluster's first block, epoch ms, at `nowMs` in a state that began at `enteredMs` and spends
 * the parts `spends`: the rest of these parts, then all later ones. A part that is late counts as almost finished.
 */
function predictedEnd(
  parts: readonly PredictedPart[],
  spends: readonly WindowPart[],
  enteredMs: number,
  nowMs: number,
): number {
  const last = Math.max(-1, ...spends.map((name) => windowPartNames.indexOf(name)))
  const sumOf = (counts: (name: WindowPart) => boolean) =>
    parts.reduce((sum, { name, p50Ms }) => (counts(name) ? sum + p50Ms : sum), 0)
  const own = sumOf((name) => spends.includes(name))
  const later = sumOf((name) => windowPartNames.indexOf(name) > last)
  return nowMs + Math.max(0, own - (nowMs - enteredMs)) + later
}

/** Predicts the end of the open window every second and shows it beside the budget. */
export class Forecast {
  readonly #clock: Clock
  readonly #tell: (text: string) => void
  #callOff: (() => void) | null = null
  #spends: readonly WindowPart[] | null = null
  #enteredMs = 0

  constructor(clock: Clock, tell: (text: string) => void) {
    this.#clock = clock
    this.#tell = tell
  }

  /** Call it for each new state. `window` is null outside of an open window. */
  entered(view: StateView, window: Window | null): void {
    const { spends } = view
    const { weighCutover: collectCutoverEvidence, proveEqual } = view.context.facts as Partial<MigrationFacts>
    const parts = withReplayLeft(collectCutoverEvidence?.parts ?? [], proveEqual?.replay)
    // The gate before the decision and the decision itself are one part.
    if (spends?.join() === this.#spends?.join()) return
    this.#spends = spends
    this.#enteredMs = this.#clock.now()
    this.end()
    if (spends === null || window === null || parts.length === 0) return
    this.#callOff = this.#clock.every(everyMs, () => this.#tell(this.#line({ parts, spends, view, window })))
  }

  end(): void {
    this.#callOff?.()
    this.#callOff = null
  }

  #line({ parts, spends, view, window: { deadlineMs, budgetMs } }: ForecastInput): string {
    const nowMs = this.#clock.now()
    const end = predictedEnd(parts, spends, this.#enteredMs, nowMs)
    const beganMs = deadlineMs - budgetMs
    const committed = view.tags.has('irreversible')
    const decision = predictedEnd(parts.filter(isBudgeted), spends, this.#enteredMs, nowMs)
    const over =
      !committed && decision > deadlineMs ? ', too late: at this pace the run goes back by itself' : ''
    // The budget begins with the preparations for the stop.
    const early = view.tags.has('chain-stopped') ? '' : ' to prepare the stop, and the chain is not down yet'
    return `downtime budget: ${seconds(nowMs - beganMs)} of ${seconds(budgetMs)} used${early}; first cluster block predicted at ${seconds(end - beganMs)}${over}`
  }
}
