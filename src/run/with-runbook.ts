import { resolve } from 'node:path'
import { type Advice, openingCommand, textOf } from '../base/advice.ts'
import type { Failure } from '../base/errors.ts'
import { quote } from '../base/quote.ts'
import { stateDirOption } from './command-on.ts'

/**
 * The text of advice with the runbook's path in its commands, so that they can be pasted. Each such command also
 * names `stateDir`, unless that is the usual one.
 */
export const withRunbook = (one: Advice, path: string, stateDir: string | undefined): string =>
  textOf(one, { runbook: quote(path), options: stateDir === undefined ? '' : stateDirOption(stateDir) })

/** The facts in a journal are text, in which a placeholder stands for the runbook. That of a rehearsal is another one. */
export const storedWithRunbook = (text: string, path: string, stateDir: string): string =>
  text.replace(placeholder, () => quote(path) + stateDirOption(stateDir))

const placeholder = /(?<!-)\bRUNBOOK\b/g

/** The same for a failure, which `evha status` repeats in another directory. */
export const failureWithRunbook = (failure: Failure<Advice>, path: string, stateDir: string): Failure => ({
  ...failure,
  ...(!failure.retryable && openingCommand(failure.hint)?.verb === 'abort' ? { needsAbort: true } : {}),
  hint: withRunbook(failure.hint, resolve(path), stateDir),
})
