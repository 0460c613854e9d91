import type { Failure } from '../../base/errors.ts'
import { duration } from '../../base/time-words.ts'
import type { StateView } from '../../machine/decider.ts'
import { stepsAfter } from '../../machine/graph.ts'
import type { OpenWindow } from '../../run/observer.ts'
import type { Detail } from '../../step-kit/step.ts'
import { type Row, shortened, twoColumns, widthOf, wrap } from '../columns.ts'
import type { OpenedRun } from '../narrator.ts'
import { Narrator } from '../narrator.ts'
import { printable } from '../printable.ts'
import { downtimeRows, heightRows } from '../report/moment-rows.ts'
import { type Palette, plain } from '../style.ts'
import { LiveRegion, type Terminal } from './live-region.ts'

/** How often the region is redrawn, so that tenths of a second are visible while the chain is down. */
const drawEveryMs = 200

/** The columns of a line's time. */
const timeWidth = 12

/** The step that runs. */
interface Running {
  readonly state: StateView
  readonly enteredMs: number
  readonly window: OpenWindow | null
  /** null: not known. */
  readonly stepsLeft: number | null
}

/**
 * Reports a run on a terminal. A finished step stays as one line with its time, and the running one is redrawn below with its
 * progress. Of a rehearsal only the parts stay. Nothing is drawn while a gate asks.
 */
export class TerminalNarrator extends Narrator {
  readonly #region: LiveRegion
  readonly #palette: Palette
  readonly #now: () => number
  #drawing: NodeJS.Timeout | null = null
  #running: Running | null = null
  #passing = ''
  #kept = ''
  #heights: Readonly<Record<string, number>> = {}
  #partMs = 0

  constructor(terminal: Terminal, palette: Palette = plain, now: () => number = Date.now) {
    const region = new LiveRegion(terminal)
    super(region, palette)
    this.#region = region
    this.#palette = palette
    this.#now = now
  }

  override rehearses(part: string): void {
    const done = this.part
    this.part = part
    this.#show(null)
    if (done !== '') this.say([this.#line(this.#palette.good('✓'), done, this.#now() - this.#partMs)])
    this.#partMs = this.#now()
    this.#heights = {}
  }

  override opened(run: OpenedRun): void {
    if (this.part === '') super.opened(run)
    else this.run = run
  }

  override entered(state: StateView, window: OpenWindow | null): void {
    const machine = this.run?.machine
    this.state = state
    const stepsLeft = machine === undefined ? null : stepsAfter(machine, state.path)
    this.#show(state.work === null ? null : { state, enteredMs: this.#now(), window, stepsLeft })
  }

  override progress(text: string, weight?: Detail): void {
    if (weight === 'detail' || this.part !== '') this.passing(text)
    else this.#keep(text, this.#palette.dim)
  }

  override passing(text: string): void {
    this.#passing = text
  }

  override heights(heights: Readonly<Record<string, number>>): void {
    this.#heights = heights
  }

  override left({ says }: StateView, durationMs: number): void {
    this.#show(null)
    if (this.part === '') this.say([this.#line(this.#palette.good('✓'), says, durationMs)])
  }

  override failed({ says }: StateView, { message }: Failure, willRetry: boolean): void {
    // A rehearsal plans a failure, and its result names any other.
    if (this.part !== '') return
    if (!willRetry)
      this.say([
        this.#line(this.#palette.bad('✗'), says, this.#now() - (this.#running?.enteredMs ?? this.#now())),
      ])
    this.#keep(willRetry ? `${message}; evha tries again by itself` : message, this.#palette.bad)
  }

  override async aside<T>(work: () => Promise<T>): Promise<T> {
    this.end()
    return work()
  }

  override end(): void {
    this.#region.show([])
    if (this.#drawing !== null) clearInterval(this.#drawing)
    this.#drawing = null
  }

  get #width(): number {
    return widthOf(this.#region) - 1
  }

  #keep(text: string, paint: (line: string) => string): void {
    if (text !== this.#kept)
      this.say(wrap(printable(text), this.#width - 2).map((line) => `  ${paint(line)}`))
    this.#kept = text
  }

  #line(mark: string, says: string, ms: number): string {
    const room = Math.min(this.#width, 100) - 2 - timeWidth
    return `${mark} ${shortened(printable(says), room).padEnd(room)}${this.#palette.dim(duration(ms).padStart(timeWidth))}`
  }

  #show(running: Running | null): void {
    this.#running = running
    this.#passing = ''
    this.#kept = ''
    this.#drawing ??= setInterval(() => this.#draw(), drawEveryMs).unref()
    this.#draw()
  }

  #draw(): void {
    const [nowMs, running, { warn, dim }] = [this.#now(), this.#running, this.#palette]
    const rows: Row[] = [
      ...(this.#passing === '' ? [] : [['now', printable(this.#passing)] satisfies Row]),
      ...(running === null ? [] : [...rowsOf(running, nowMs), ...heightRows(this.#heights)]),
    ]
    const prefix = this.part === '' ? '' : 'rehearsal: '
    this.#region.show([
      ...(this.part === '' ? [] : [this.#line('•', this.part, nowMs - this.#partMs)]),
      ...(running === null
        ? []
        : [this.#line('•', prefix + doing(running.state), nowMs - running.enteredMs)]),
      ...twoColumns(rows, this.#width, '  ', running?.state.tags.has('chain-stopped') ? warn : dim),
    ])
  }
}

const doing = ({ gate, says }: StateView) =>
  gate === null ? says : `collecting the evidence for the ${gate} gate`

function rowsOf({ state, enteredMs, window, stepsLeft }: Running, nowMs: number): Row[] {
  // The downtime begins at about this time; the exact moment is known only after the stop.
  const since = state.spends?.includes('stop') === true ? enteredMs : null
  return [
    ...(window === null
      ? []
      : downtimeRows({ ...window, stoppedSinceMs: window.stoppedSinceMs ?? since }, nowMs)),
    ...(stepsLeft === null ? [] : [['steps left', String(stepsLeft)] satisfies Row]),
  ]
}
