import type { ReadStream } from 'node:tty'
import type { Answer, Approver, GateQuestion } from '../../run/observer.ts'
import { widthOf } from '../columns.ts'
import { printable } from '../printable.ts'
import { type Palette, paletteOf, type TextSink, wantsColour } from '../style.ts'
import { folded, gateLines, gatePages, unfoldKey } from '../text/gate.ts'
import { askLine, discardTypeAhead, type Line } from './prompt.ts'

/** The terminal for a gate's question, and its settings. */
export interface TerminalSettings {
  readonly stdin: ReadStream
  readonly stderr: TextSink
  readonly env: Readonly<NodeJS.ProcessEnv>
  /** False for --no-input and --json. */
  readonly input: boolean
  readonly color: boolean
  /** Closes an open question at the first Ctrl-C outside of it. */
  readonly closing: AbortSignal
}

/** After this many wrong answers the run is left waiting. */
const triesMax = 3

const ignored = () => undefined

/** Why nobody can be asked here; null when somebody can. A pipe never counts as a person. */
export function whyNotAsked(
  settings: Pick<TerminalSettings, 'env' | 'input'> & {
    readonly stdin: { readonly isTTY?: boolean | undefined }
    readonly stderr: { readonly isTTY?: boolean | undefined }
  },
): string | null {
  if (!settings.input) return 'questions are switched off (--no-input or --json)'
  if ((settings.env['CI'] ?? '') !== '') return 'CI is set, so evha asks nothing'
  if (settings.stdin.isTTY !== true) return 'stdin is not a terminal'
  if (settings.stderr.isTTY !== true) return 'stderr is not a terminal'
  return null
}

/** Asks at a gate. Only the chain id, typed by a person at a terminal, is an approval. */
export class TerminalApprover implements Approver {
  readonly #settings: TerminalSettings
  readonly #colour: boolean
  readonly #palette: Palette

  constructor(settings: TerminalSettings) {
    this.#settings = settings
    this.#colour = wantsColour(settings.stderr, settings.env, settings.color)
    this.#palette = paletteOf(this.#colour)
  }

  readonly isNobody = (): boolean => whyNotAsked(this.#settings) !== null

  async ask(question: GateQuestion, signal: AbortSignal): Promise<Answer> {
    const { stdin, stderr } = this.#settings
    const width = widthOf(stderr)
    const refusal = whyNotAsked(this.#settings)
    if (refusal !== null) {
      this.#say(gateLines(question, width, this.#palette))
      this.#say([`  not approved: ${refusal}`])
      return 'later'
    }
    if (signal.aborted || this.#settings.closing.aborted) {
      this.#say(['  not asked: the run is stopping'])
      return 'later'
    }
    // A closed terminal reports several errors, even after the question; they must not end the process in the window.
    if (!stdin.listeners('error').includes(ignored)) stdin.on('error', ignored)
    try {
      if (!(await discardTypeAhead(stdin))) return 'later'
      const ended = AbortSignal.any([signal, this.#settings.closing])
      return (await this.#show(folded(question), ended)) ? await this.#answer(question, ended) : 'later'
    } finally {
      stdin.setRawMode(false)
      stdin.pause()
    }
  }

  /** False when the operator left before the last page. Nothing that is typed before that page is an answer. */
  async #show(question: GateQuestion, signal: AbortSignal): Promise<boolean> {
    const { stderr } = this.#settings
    const pages = gatePages(question, widthOf(stderr), stderr.rows || Number.POSITIVE_INFINITY, this.#palette)
    for (const [k, page] of pages.entries()) {
      const asked = `Enter shows page ${k + 1} of ${pages.length}`
      if (k > 0 && (await this.#line(question, signal, asked)).kind !== 'typed') return false
      this.#say(page)
    }
    return true
  }

  async #answer(question: GateQuestion, signal: AbortSignal): Promise<Answer> {
    let wrong = 0
    while (wrong < triesMax) {
      const line = await this.#line(question, signal)
      if (line.kind === 'late') this.#say(['  no answer in time: going back'])
      if (line.kind !== 'typed') return 'later'
      const text = line.text.trim()
      if (text === question.chain) return this.#names(question, signal)
      if (text === unfoldKey) {
        if (!(await this.#show(question, signal))) return 'later'
        continue
      }
      const { no } = question.asks
      if (no !== undefined && text === no.typed) return 'declined'
      // When waiting leads back, an empty answer does not count, so that one Enter too many does not end the window.
      if (text === '' && no?.leads !== 'back') return 'later'
      if (text === '') continue
      wrong += 1
      this.#say([wrongText(text, question.chain, triesMax - wrong)])
    }
    return 'later'
  }

  async #names(question: GateQuestion, signal: AbortSignal): Promise<Answer> {
    const { unnamed = [] } = question
    if (unnamed.length === 0) return 'approved'
    this.#say([`  Type the names of the lost hosts: ${printable(unnamed.join(', '))}`])
    const line = await this.#line(question, signal, 'lost hosts')
    const typed = line.kind === 'typed' ? line.text.split(/[\s,]+/) : []
    const missing = unnamed.filter((name) => !typed.includes(name))
    if (missing.length === 0) return 'approved'
    this.#say([`  not approved: you did not name ${printable(missing.join(', '))}`])
    return 'later'
  }

  async #line(question: GateQuestion, signal: AbortSignal, asked = 'chain id'): Promise<Line> {
    const { deadlineMs } = question
    if (deadlineMs !== undefined && Date.now() >= deadlineMs) return { kind: 'late' }
    const left = () => `${Math.max(0, Math.ceil(((deadlineMs ?? 0) - Date.now()) / 1_000))} s left`
    return askLine({
      message: () => (deadlineMs === undefined ? asked : `${asked} (${left()})`),
      stdin: this.#settings.stdin,
      output: this.#settings.stderr,
      colour: this.#colour,
      signal,
      ...(deadlineMs === undefined ? {} : { deadlineMs }),
    })
  }

  #say(lines: readonly string[]): void {
    this.#settings.stderr.write(`${lines.join('\n')}\n`)
  }
}

function wrongText(text: string, chain: string, left: number): string {
  const said = `  ${JSON.stringify(printable(text).slice(0, 64))} is not the chain id`
  if (left === 0) return `${said}; nothing was approved`
  return `${said}; it is ${printable(chain)} (${left === 1 ? 'one try' : `${left} tries`} left)`
}
