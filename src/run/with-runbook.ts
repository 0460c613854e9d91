import { resolve } from 'node:path'
import type { Failure } from '../base/errors.ts'
import { quote } from '../base/quote.ts'
import { stateDirOption } from './command-on.ts'

/**
 * A sentence of a step with the runbook's path in place of `RUNBOOK`, so that its command can be pasted. The runbook of
 * a rehearsal is another one. With `stateDir` each such command names that too.
 */
export function withRunbook(text: string, path: string, stateDir?: string): string {
  const option = stateDir === undefined ? '' : stateDirOption(stateDir)
  return text
    .replace(/\bevha [a-z-]+ RUNBOOK\b[^;`]*?(?=[;`]|[,.] |[,.]?$)/g, (command) => command + option)
    .replace(/(?<!-)\bRUNBOOK\b/g, () => quote(path))
}

/** The same for a failure, which `evha status` repeats in another directory. */
export const failureWithRunbook = (failure: Failure, path: string, stateDir?: string): Failure => ({
  ...failure,
  hint: withRunbook(failure.hint, resolve(path), stateDir),
})
