import { appendFileSync, mkdirSync } from 'node:fs'
import { dirname } from 'node:path'
import { usage } from '../base/errors.ts'
import { UnknownHostKeys } from '../remote/ssh/refusals.ts'
import { printable } from '../ui/printable.ts'
import type { TerminalSettings } from '../ui/terminal/approver.ts'
import { whyNotAsked } from '../ui/terminal/approver.ts'
import { askPlainly } from '../ui/terminal/line.ts'
import { talk } from './output.ts'

/** Runs `work`, which logs in before it changes anything. At a terminal the operator may accept unknown host keys; `--yes` accepts none. */
export async function withHostKeys<T>(terminal: TerminalSettings, work: () => Promise<T>): Promise<T> {
  const accepted = new Set<string>()
  for (;;) {
    try {
      return await work()
    } catch (thrown) {
      if (!(thrown instanceof UnknownHostKeys) || whyNotAsked(terminal) !== null) throw thrown
      const keys = [...new Map(thrown.keys.map((key) => [key.line, key])).values()]
      if (keys.some(({ line }) => accepted.has(line))) throw thrown
      talk([
        'These host keys are not known yet:',
        ...keys.map(({ host, fingerprint }) => `  ${printable(host)}  ${fingerprint}`),
        'To compare, type on each host: cat /etc/ssh/*.pub | ssh-keygen -lf -',
      ])
      if ((await askPlainly(terminal, 'Do the fingerprints match? Type yes')) !== 'yes') throw thrown
      for (const { file, line } of keys) {
        remember(file, line)
        accepted.add(line)
      }
    }
  }
}

function remember(file: string, line: string): void {
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
    // The last line may lack its end.
    appendFileSync(file, `\n${line}\n`, { mode: 0o600 })
  } catch (cause) {
    throw usage(`${file} cannot be written`, `add this line to it: ${line}`, { cause })
  }
}
