// The journals of all releases hold hints, notes and the rows of gates as text, and their format is fixed. So this file,
// and no other, finds commands in evha's own sentences. Advice that does not come from a journal is a value.
import type { Failure } from '../../base/errors.ts'
import { quote } from '../../base/quote.ts'
import { stateDirOption } from '../command-on.ts'

/** `withRunbook` for a sentence in the facts of a step. The runbook of a rehearsal is another one. */
export function storedWithRunbook(text: string, path: string, stateDir?: string): string {
  const option = stateDir === undefined ? '' : stateDirOption(stateDir)
  return text
    .replace(/\bevha [a-z-]+ RUNBOOK\b[^;`]*?(?=[;`]|[,.] |[,.]?$)/g, (command) => command + option)
    .replace(/(?<!-)\bRUNBOOK\b/g, () => quote(path))
}

/** Only an abort leads on from this failure. */
export const needsAbort = (failure: Failure | null): boolean =>
  failure?.retryable === false && failure.hint.startsWith('`evha abort`')
