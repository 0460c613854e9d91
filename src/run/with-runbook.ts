import { resolve } from 'node:path'
import { type Advice, textOf } from '../base/advice.ts'
import type { Failure } from '../base/errors.ts'
import { quote } from '../base/quote.ts'
import { stateDirOption } from './command-on.ts'

/**
 * The text of advice with the runbook's path in its commands, so that they can be pasted. With `stateDir` each such
 * command names that too.
 */
export const withRunbook = (one: Advice, path: string, stateDir?: string): string =>
  textOf(one, { runbook: quote(path), options: stateDir === undefined ? '' : stateDirOption(stateDir) })

/** The same for a failure, which `evha status` repeats in another directory. */
export const failureWithRunbook = (failure: Failure<Advice>, path: string, stateDir?: string): Failure => ({
  ...failure,
  hint: withRunbook(failure.hint, resolve(path), stateDir),
})
