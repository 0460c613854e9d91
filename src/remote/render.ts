import type { Command } from '../base/command.ts'
import { quoteAll } from '../base/quote.ts'
import { Secret } from '../base/secret.ts'

/** The command as text for a POSIX login shell. Its stdin is not part of the text. */
export function render(command: Pick<Command, 'argv'>): string {
  return quoteAll(command.argv)
}

/** The command in readable form: only the size of stdin, and `[redacted]` when it is secret. */
export function renderRedacted(command: Pick<Command, 'argv' | 'stdin' | 'sensitive'>): string {
  const { stdin, sensitive } = command
  if (stdin === undefined) return render(command)
  const hidden = sensitive === true || stdin instanceof Secret
  return `${render(command)}  # stdin: ${hidden ? '[redacted]' : `${Buffer.byteLength(stdin)} bytes`}`
}
