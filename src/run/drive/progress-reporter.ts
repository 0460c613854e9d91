import type { Detail } from '../../step-kit/step.ts'
import type { Clock } from '../clock.ts'
import type { Observer } from '../observer.ts'
import { LiveFile } from '../report/live.ts'
import { Heights } from '../state/heights.ts'
import type { OpenRun } from '../state/open-run.ts'

const silenceMaxMs = 10_000
/** A step that polls has asked again by then. */
const pollsWithinMs = 5_000

interface Wait {
  readonly what: string
  readonly atMs: number
}

/** What a step waits for: the reason that it gave, its oldest open question, or its last one. */
class Waits {
  readonly #clock: Clock
  readonly #open = new Set<Wait>()
  #reason: Wait | undefined
  #last: Wait | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  note(what: string, isReason?: true): () => void {
    const wait = { what, atMs: this.#clock.now() }
    if (isReason) this.#reason = wait
    else this.#last = wait
    this.#open.add(wait)
    return () => this.#open.delete(wait)
  }

  now(): string | null {
    const recent = (wait: Wait | undefined) =>
      wait !== undefined && this.#clock.now() - wait.atMs <= pollsWithinMs ? wait : undefined
    const [oldest] = this.#open
    return (recent(this.#reason) ?? oldest ?? recent(this.#last))?.what ?? null
  }
}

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
  #toldMs = 0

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
  progress(text: string, weight?: Detail): void {
    this.#toldMs = this.#clock.now()
    this.#run.log.note(text)
    this.#observer.progress(text, weight)
    this.#live.progress(text)
  }

  /** Progress of something; the next line replaces it. */
  passing(text: string): void {
    this.#toldMs = this.#clock.now()
    this.#observer.passing(text)
    this.#live.progress(text)
  }

  /** Runs a step, and says what it waits for whenever the operator has heard nothing for ten seconds. */
  async whileWaiting<T>(work: (waitsFor: Waits['note']) => Promise<T>): Promise<T> {
    const waits = new Waits(this.#clock)
    this.#toldMs = this.#clock.now()
    const end = this.#clock.every(silenceMaxMs / 2, () => {
      const what = waits.now()
      if (what !== null && this.#clock.now() - this.#toldMs >= silenceMaxMs)
        this.progress(`waiting: ${what}`, 'detail')
    })
    return work((what, isReason) => waits.note(what, isReason)).finally(end)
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
