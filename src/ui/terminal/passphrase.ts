import { Secret } from '../../base/secret.ts'
import type { PassphraseOf } from '../../remote/ssh/target.ts'
import { printable } from '../printable.ts'
import { paletteOf, wantsColour } from '../style.ts'
import { type TerminalSettings, whyNotAsked } from './approver.ts'
import { askLine, discardTypeAhead } from './prompt.ts'

/** A typing error must not cost the whole command. */
const triesMax = 3

/** Asks at a terminal for the passphrase of a key file or sudo's password, without showing it. Without a terminal it does not ask. */
export function terminalPassphrase(settings: TerminalSettings): PassphraseOf {
  const { stdin, stderr } = settings
  const colour = wantsColour(stderr, settings.env, settings.color)
  // `init` logs in again after it has asked for host keys.
  const known = new Map<string, Secret>()
  return async (question, fits) => {
    const before = known.get(question)
    if (before !== undefined && (await fits(before))) return before
    if (whyNotAsked(settings) !== null) return null
    try {
      if (!(await discardTypeAhead(stdin))) return null
      for (let tries = 1; tries <= triesMax; tries += 1) {
        const line = await askLine({
          message: () => printable(question),
          stdin,
          output: stderr,
          colour,
          hidden: true,
          signal: settings.closing,
        })
        if (line.kind !== 'typed' || line.text === '') return null
        const passphrase = new Secret(line.text)
        if (await fits(passphrase)) {
          known.set(question, passphrase)
          return passphrase
        }
        stderr.write(
          `  ${paletteOf(colour).bad(`that is not its ${/pass\w+/.exec(question)?.[0]}`)} (${triesMax - tries} tries left)\n`,
        )
      }
      return null
    } finally {
      stdin.setRawMode(false)
      stdin.pause()
    }
  }
}
