import type { EvhaError } from '../base/errors.ts'
import { wantsColour } from '../ui/style.ts'
import { whyNotAsked } from '../ui/terminal/approver.ts'
import { askLine, discardTypeAhead } from '../ui/terminal/prompt.ts'
import { talk } from './output.ts'
import type { SharedOptions } from './shared-options.ts'

/** The terminal's settings for a question. */
export const terminalOf = (shared: SharedOptions) => ({
  ...shared,
  stdin: process.stdin,
  stderr: process.stderr,
  env: process.env,
  closing: new AbortController().signal,
})

interface NameQuestion {
  /** The name of the requested text, for the prompt. */
  readonly what: string
  /** The lines before the question. */
  readonly says: readonly string[]
  /** The error without an answer: `why` says why nobody could be asked; null when somebody was. */
  readonly notNamed: (why: string | null) => EvhaError
}

/** Asks the operator to type a name, so that nobody releases the wrong thing. */
export async function typedName(
  shared: SharedOptions,
  { what, says, notNamed }: NameQuestion,
): Promise<string> {
  const { stdin, stderr } = process
  const why = whyNotAsked(terminalOf(shared))
  if (why !== null) throw notNamed(why)
  talk(says)
  try {
    if (!(await discardTypeAhead(stdin))) throw notNamed(null)
    const line = await askLine({
      message: () => what,
      stdin,
      output: stderr,
      colour: wantsColour(stderr, process.env, shared.color),
      signal: new AbortController().signal,
    })
    if (line.kind !== 'typed') throw notNamed(null)
    return line.text.trim()
  } finally {
    stdin.setRawMode(false)
    stdin.pause()
  }
}
