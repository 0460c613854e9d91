import type { ExitCode } from './exit-codes.ts'
import type { Json } from './json/schema.ts'
import type { SharedOptions } from './shared-options.ts'

/** The output of a command in both forms, and its exit code. */
export interface Result {
  readonly exitCode: ExitCode
  /** The object for `--json`; null when everything was printed already. */
  readonly json: Json | null
  /** The output for people. */
  readonly text: string
  /** Lines for stderr after the data: how to continue. */
  readonly last?: readonly string[]
}

/** Runs a command's work with the shared options; one place prints all results. */
export type Act = (work: (shared: SharedOptions) => Promise<Result> | Result) => Promise<void>
