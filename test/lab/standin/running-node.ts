import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import { once } from 'node:events'
import { type LogEvent, readLog } from '../../../src/evnode/log/logs.ts'
import { until } from './until.ts'

const outputCharsMax = 4_000_000

/** A started node. */
export class RunningNode {
  readonly #child: ChildProcessWithoutNullStreams
  readonly #ended: Promise<number | null>
  #events: readonly LogEvent[] = []
  /** The output that is not among these events yet. */
  #unread = ''
  stderr = ''

  constructor(child: ChildProcessWithoutNullStreams) {
    this.#child = child
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.stderr = `${this.stderr}${text}`.slice(-outputCharsMax)
      this.#unread += text
    })
    this.#ended = once(child, 'close').then(([code]) => code as number | null)
  }

  get isUp(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null
  }

  /** Each complete line is read once, because tests ask forty times a second. */
  get events(): readonly LogEvent[] {
    const end = this.#unread.lastIndexOf('\n') + 1
    if (end > 0) this.#events = [...this.#events, ...readLog(this.#unread.slice(0, end))]
    this.#unread = this.#unread.slice(end)
    return this.#unread === '' ? this.#events : [...this.#events, ...readLog(this.#unread)]
  }

  /** The heights that this process made, in order. */
  get produced(): number[] {
    return this.events.flatMap((event) => (event.kind === 'produced' ? [event.height] : []))
  }

  /** The exit code after an exit or a signal. */
  ended(): Promise<number | null> {
    return this.#ended
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    if (this.isUp) this.#child.kill(signal)
    return this.#ended
  }

  /** Stops the process for this time, like a busy host. */
  async freeze(ms: number): Promise<void> {
    if (!this.isUp) return
    this.#child.kill('SIGSTOP')
    await new Promise((passed) => setTimeout(passed, ms))
    this.#child.kill('SIGCONT')
  }

  async kill(): Promise<void> {
    await this.stop('SIGKILL')
  }

  get last(): string {
    return lastLine(this.stderr)
  }

  /** Waits for an event of the log. */
  until<K extends LogEvent['kind']>(
    kind: K,
    fits: (event: Extract<LogEvent, { kind: K }>) => boolean = () => true,
  ) {
    return until(`${kind} in:\n${this.stderr.slice(-3_000)}`, () =>
      this.events.find(
        (event): event is Extract<LogEvent, { kind: K }> =>
          event.kind === kind && fits(event as Extract<LogEvent, { kind: K }>),
      ),
    )
  }
}

export function lastLine(text: string): string {
  return text.trimEnd().split('\n').at(-1) ?? ''
}
