import { advice, thenResume } from '../../base/advice.ts'
import { EvhaError, failureOf } from '../../base/errors.ts'
import type { Remote } from '../../remote/remote.ts'
import { type FirstLines, firstLinesOf } from '../first-lines.ts'
import type { Journal } from '../journal.ts'
import { realTime, type Time } from '../time.ts'
import { appendToCopy, installCopy, notThatCopy } from './commands.ts'

/** Where a host keeps its copy. */
export interface CopyPlace {
  readonly remote: Remote
  /** Directory of the run on the host. */
  readonly dir: string
}

/** Lines for which no step waits are sent together after this time. */
const gatherMs = 200
/** After this time without a majority, `kept` fails. */
const majorityTimeoutMs = 15_000

interface Follower {
  readonly place: CopyPlace
  /** How many lines are on the host's disk; null when unknown. */
  has: number | null
  busy: boolean
  failure: string | null
}

/**
 * The copies of the journal on the hosts. They are updated by themselves a moment after each record; before an
 * irreversible step the run waits until a majority has every line.
 */
export class JournalCopies {
  readonly #journal: Journal
  readonly #firstLines: (count: number) => FirstLines
  readonly #runbookText: string
  readonly #followers: readonly Follower[]
  readonly #quorum: number
  readonly #stopped = new AbortController()
  readonly #time: Time
  /** Cancels the pending send. */
  #gathering: (() => void) | null = null
  #waiting: (() => void)[] = []
  #isQuiet = false

  /** `known`: how many lines of this journal each host already has, by name. */
  constructor(
    journal: Journal,
    runbookText: string,
    places: readonly CopyPlace[],
    quorum: number,
    known: ReadonlyMap<string, number> = new Map(),
    time: Time = realTime,
  ) {
    this.#time = time
    this.#journal = journal
    this.#firstLines = firstLinesOf(journal.lines)
    this.#runbookText = runbookText
    this.#quorum = quorum
    this.#followers = places.map((place) => ({
      place,
      has: known.get(place.remote.name) ?? null,
      busy: false,
      failure: null,
    }))
    journal.listen(() => this.#soon())
  }

  /**
   * Returns when a majority of the hosts has the present journal on its disks. Throws EvhaError 'unreachable' when no
   * majority does; the next step must then not begin.
   */
  async kept(signal?: AbortSignal): Promise<void> {
    const wanted = this.#journal.lines.length
    const limits = this.#followers.map(({ place }) => place.remote.login?.limitMs(majorityTimeoutMs) ?? 0)
    const deadlineMs = this.#time.now() + Math.max(majorityTimeoutMs, ...limits)
    for (const one of this.#followers) void this.#follow(one)
    while (this.#behind(wanted) < this.#quorum) {
      signal?.throwIfAborted()
      const hopeless = this.#followers.every((one) => !one.busy)
      if (hopeless || this.#time.now() >= deadlineMs) throw this.#notKept(wanted)
      await this.#change(deadlineMs - this.#time.now(), signal)
    }
  }

  /** Gives the last lines a limited time to arrive, and does not report whether they did. */
  async settle(timeoutMs: number): Promise<void> {
    const wanted = this.#journal.lines.length
    const deadlineMs = this.#time.now() + timeoutMs
    if (this.#gathering === null && this.#behind(wanted) === this.#followers.length) return
    for (const one of this.#followers) void this.#follow(one)
    while (this.#followers.some((one) => one.busy) && this.#time.now() < deadlineMs)
      await this.#change(deadlineMs - this.#time.now())
  }

  /** After this no copy is changed, because their directory is about to be removed or belongs to another process. */
  async stop(): Promise<void> {
    this.#stopped.abort()
    this.#journal.listen(() => undefined)
    this.#gathering?.()
    this.#gathering = null
    const deadlineMs = this.#time.now() + 5_000
    while (this.#followers.some((one) => one.busy) && this.#time.now() < deadlineMs)
      await this.#change(deadlineMs - this.#time.now())
  }

  /** In quiet times lines are sent only when a step waits for a majority, because the hosts have other work. */
  quiet(isQuiet: boolean): void {
    this.#isQuiet = isQuiet
    if (!isQuiet) this.#soon()
  }

  #soon(): void {
    if (this.#stopped.signal.aborted || this.#isQuiet) return
    this.#gathering ??= this.#time.after(gatherMs, () => {
      this.#gathering = null
      if (this.#isQuiet) return
      for (const one of this.#followers) void this.#follow(one)
    })
  }

  #behind(lines: number): number {
    return this.#followers.filter(({ has }) => has !== null && has >= lines).length
  }

  /** Updates one copy; only one update runs at a time for each host. Never throws. */
  async #follow(one: Follower): Promise<void> {
    const { lines } = this.#journal
    if (one.busy) return
    one.busy = true
    try {
      while (!this.#stopped.signal.aborted && (one.has === null || one.has < lines.length)) {
        one.has = await this.#bring(one, lines.length)
        one.failure = null
        this.#wake()
      }
    } catch (thrown) {
      one.has = null
      one.failure = failureOf(thrown).message
    } finally {
      one.busy = false
      this.#wake()
    }
  }

  async #bring({ place, has }: Follower, upTo: number): Promise<number> {
    const { remote, dir } = place
    const { lines } = this.#journal
    if (has !== null && has > 0) {
      const append = appendToCopy(dir, this.#firstLines(has), lines.slice(has, upTo))
      const appended = await remote.run(append, this.#stopped.signal)
      if (appended.kind === 'finished' && appended.exitCode === 0) return upTo
      if (appended.kind === 'unknown') throw notBrought(appended.message)
      if (appended.exitCode !== notThatCopy) throw notBrought(saidBy(remote, appended.stderr))
    }
    const install = installCopy(dir, lines.slice(0, upTo), this.#runbookText)
    const installed = await remote.run(install, this.#stopped.signal)
    if (installed.kind === 'unknown') throw notBrought(installed.message)
    if (installed.exitCode !== 0) throw notBrought(saidBy(remote, installed.stderr))
    return upTo
  }

  #wake(): void {
    const waiting = this.#waiting
    this.#waiting = []
    for (const wake of waiting) wake()
  }

  async #change(timeoutMs: number, signal?: AbortSignal): Promise<void> {
    await new Promise<void>((resolve) => {
      const go = () => {
        callOff()
        signal?.removeEventListener('abort', go)
        resolve()
      }
      const callOff = this.#time.after(Math.max(1, timeoutMs), go)
      signal?.addEventListener('abort', go, { once: true })
      this.#waiting.push(go)
    })
  }

  #notKept(wanted: number): EvhaError {
    const missing = this.#followers.filter(({ has }) => has === null || has < wanted)
    const whys = missing.map(({ place, failure }) => failure ?? `${place.remote.name}: no answer`)
    return new EvhaError({
      kind: 'unreachable',
      message: `only ${this.#behind(wanted)} of ${this.#followers.length} hosts have the journal, but ${this.#quorum} must: ${whys.join('; ')}`,
      changedAnything: 'no',
      retryable: true,
      hint: whatToDo,
    })
  }
}

const whatToDo = advice`bring the named hosts back, or make room on their disks, ${thenResume}`

/** The error of one copy; the operator sees it only without a majority. */
const notBrought = (message: string) =>
  new EvhaError({
    kind: 'unreachable',
    message,
    changedAnything: 'unknown',
    retryable: true,
    hint: whatToDo,
  })

const saidBy = ({ name }: Remote, stderr: string) =>
  `${name}: its copy of the journal cannot be written: ${stderr.trim().split('\n').at(-1) ?? ''}`
