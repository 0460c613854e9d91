import type { Clock } from '../clock.ts'
import { Heights } from '../report/heights.ts'
import { LiveFile } from '../report/live.ts'
import type { Observer } from './observer.ts'
import type { OpenRun } from './open-run.ts'

/**
 * Reports the progress inside a step to this terminal, to other terminals through the run's live file, and later to the
 * report.
 */
export class ProgressReporter {
  readonly #run: OpenRun
  readonly #observer: Observer
  readonly #clock: Clock
  readonly #heights = new Heights()
  readonly #live: LiveFile

  constructor(run: OpenRun, observer: Observer, clock: Clock) {
    this.#run = run
    this.#observer = observer
    this.#clock = clock
    this.#live = new LiveFile(run.files.dir, clock)
  }

  /** A new state makes the last state's lines obsolete. */
  entered(): void {
    this.#live.progress('')
  }

  /** One line that is worth keeping. */
  progress(text: string): void {
    this.#observer.progress(text)
    this.#live.progress(text)
  }

  /** Progress of something; the next line replaces it. */
  passing(text: string): void {
    this.#observer.passing(text)
    this.#live.progress(text)
  }

  sawHeight(node: string, height: number): void {
    this.#heights.note(node, height, this.#clock.now())
    const newest = this.#heights.newest()
    this.#live.heights(newest)
    this.#observer.heights(newest)
  }

  /** Writes the new heights to the journal for the report. */
  keepHeights(): void {
    const nodes = this.#heights.take()
    if (nodes !== null) this.#run.journal.append({ type: 'heights', nodes })
  }

  end(): void {
    this.#live.end()
  }
}
