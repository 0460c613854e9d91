import type { YAMLError } from 'yaml'

/** One mistake in a runbook, with its place. */
export interface Problem {
  readonly path: readonly PropertyKey[]
  /** One sentence without the place. */
  readonly message: string
  /** What to type instead; '' when only the example helps. */
  readonly hint: string
  /** True when the mistake is in the key itself, not in its value. */
  readonly atKey?: boolean
  /** The line, when no path leads to the place. */
  readonly line?: number
}

export type Mistake = Pick<YAMLError, 'code' | 'message' | 'pos'>

export interface LocatedProblem extends Problem {
  /** `path` has no value. */
  readonly isMissing?: boolean
  /** The intended key for an unknown one. */
  readonly meant?: readonly PropertyKey[]
}
