import { quote } from '../base/quote.ts'
import { stateDirectory } from '../journal/runs.ts'

/** Commands that name a run. */
export const verbs = [
  'abort',
  'pause',
  'put-away',
  'report',
  'resume',
  'rollback',
  'status',
  'status --watch',
] as const

/**
 * A command about one run that works from any directory. It never contains an approval, so a pasted command opens no
 * gate unseen.
 */
export const commandOn = (verb: (typeof verbs)[number], run: string, stateDir: string): string =>
  `evha ${verb} ${quote(run)}${stateDirOption(stateDir)}`

/** Empty for the default directory. */
export const stateDirOption = (stateDir: string): string =>
  stateDir === stateDirectory() ? '' : ` --state-dir ${quote(stateDir)}`
