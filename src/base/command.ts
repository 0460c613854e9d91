import { limits } from './limits.ts'
import type { Secret } from './secret.ts'
import { shellFile, shellProgram, withLibraries } from './shell-files.ts'

/**
 * A command for a host as a value: steps build it, a Remote renders and runs it, a dry run prints it. `argv` never
 * contains a secret; secrets go through `stdin`.
 */
export interface Command {
  readonly argv: readonly [string, ...string[]]
  /** Written to the command's standard input, which is then closed. */
  readonly stdin?: string | Buffer | Secret
  readonly timeoutMs: number
  /** True when the command changes the host. A wrapper may only repeat commands that do not. */
  readonly mutates: boolean
  /** True when its output must not reach log or journal. */
  readonly sensitive?: boolean
  readonly outputBytesMax?: number
  /** True for a command that is repeated often: the log keeps only its first time on a host, and its failures. */
  readonly often?: boolean
  /**
   * The hold for this command, set by a lease-checked connection: the host runs the command only while it has the same hold.
   */
  readonly under?: { readonly leaseDir: string; readonly mine: string }
  /** Its purpose in a few words, for log and plan. */
  readonly says: string
}

type Options = Partial<Pick<Command, 'stdin' | 'timeoutMs' | 'sensitive' | 'outputBytesMax' | 'often'>>

/** A command that changes nothing on the host. */
export function reads(says: string, argv: Command['argv'], options: Options = {}): Command {
  return { timeoutMs: limits.commandTimeoutMs, ...options, argv, says, mutates: false }
}

/** A command that changes the host. */
export function changes(says: string, argv: Command['argv'], options: Options = {}): Command {
  return { timeoutMs: limits.commandTimeoutMs, ...options, argv, says, mutates: true }
}

/**
 * The argv of a short POSIX script: `args` become $1, $2, … so that no value is pasted into the text. `set -eu` ends the
 * script at an unset variable or a failing line.
 */
export function script(text: string, ...args: string[]): Command['argv'] {
  return ['sh', '-c', `set -eu\n${withLibraries(text.trim())}\n`, 'evha', ...args]
}

/** The same for a `.sh` file, with its parameters by name; `rest` follows them. test/shell-files.test.ts checks each call. */
export function sh(
  name: string,
  values: Readonly<Record<string, string | number>> = {},
  ...rest: string[]
): Command['argv'] {
  const { text, params } = shellProgram(name)
  const args = params.map((param) => {
    if (values[param] === undefined) throw new Error(`${name} got no ${param}`)
    return String(values[param])
  })
  // Bash's arithmetic and tests fail as a matter of course, so such a file sets its own options.
  if (shellFile(name).startsWith('#!/bin/bash')) return ['bash', '-c', text, 'evha', ...args, ...rest]
  return script(text, ...args, ...rest)
}
