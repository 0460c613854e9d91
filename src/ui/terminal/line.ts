import { wantsColour } from '../style.ts'
import { type TerminalSettings, whyNotAsked } from './approver.ts'
import { askLine, discardTypeAhead } from './prompt.ts'

/** Asks one simple question at a terminal; null when nobody can be asked, or after Ctrl-C. Never used for gates. */
export async function askPlainly(settings: TerminalSettings, question: string): Promise<string | null> {
  const { stdin, stderr } = settings
  if (whyNotAsked(settings) !== null) return null
  try {
    if (!(await discardTypeAhead(stdin))) return null
    const line = await askLine({
      message: () => question,
      stdin,
      output: stderr,
      colour: wantsColour(stderr, settings.env, settings.color),
      signal: settings.closing,
    })
    return line.kind === 'typed' ? line.text.trim() : null
  } finally {
    stdin.setRawMode(false)
    stdin.pause()
  }
}
