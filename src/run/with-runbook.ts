import { resolve } from 'node:path'
import type { Failure } from '../base/errors.ts'
import { quote } from '../base/quote.ts'

/**
 * A sentence of a step with the runbook's path in place of `RUNBOOK`, so that its command can be pasted. The runbook of
 * a rehearsal is another one.
 */
export const withRunbook = (text: string, path: string): string =>
  text.replace(/(?<!-)\bRUNBOOK\b/g, () => quote(path))

/** The same for a failure, which `evha status` repeats in another directory. */
export const failureWithRunbook = (failure: Failure, path: string): Failure => ({
  ...failure,
  hint: withRunbook(failure.hint, resolve(path)),
})
