import { resolve } from 'node:path'
import type { Command } from 'commander'
import { usage } from '../base/errors.ts'
import { stateDirectory } from '../journal/runs.ts'
import { parseConfirms } from './confirms.ts'

/** The options of every command. */
export interface SharedOptions {
  readonly json: boolean
  readonly color: boolean
  /** Absolute, so that a printed command works from any directory. */
  readonly stateDir: string
  /** False when no question is allowed: --no-input, or --json. */
  readonly input: boolean
  readonly yes: boolean
  readonly confirms: ReadonlyMap<string, string>
  readonly verbose: boolean
}

interface WrittenOptions {
  readonly json?: boolean
  readonly color: boolean
  readonly stateDir?: string
  readonly input: boolean
  readonly yes?: boolean
  readonly confirm?: readonly string[]
  readonly verbose?: boolean
}

const collect = (value: string, before: readonly string[] = []) => [...before, value]

/** Adds them to the program; they may come before or after the command's name. */
export function addSharedOptions(program: Command): void {
  program
    .option('--json', 'print one JSON object on stdout, and ask nothing')
    .option('--no-color', 'print without colour')
    .option('--state-dir <dir>', 'where evha keeps its runs and the lab (default: ~/.local/state/evha)')
    .option('--no-input', 'ask nothing; at a gate, stop and print the command that continues the run')
    .option('--yes', 'answer simple questions with yes; does not approve gates')
    .option(
      '--confirm <gate=chain-id>',
      'approve a gate in advance; its checks must still pass; repeatable',
      collect,
    )
    .option('-v, --verbose', 'show all details, and the stack trace of an unexpected error')
}

/** The values of the shared options. Throws EvhaError 'usage' for a wrong one. */
export function sharedOf(program: Command, env: Readonly<NodeJS.ProcessEnv>): SharedOptions {
  const written = program.opts<WrittenOptions>()
  if (written.stateDir === '') {
    throw usage('--state-dir names no directory', 'give a path, or leave the option out')
  }
  const json = written.json === true
  return {
    json,
    color: written.color,
    stateDir: resolve(stateDirectory(env, written.stateDir)),
    input: written.input && !json,
    yes: written.yes === true,
    confirms: parseConfirms(written.confirm ?? []),
    verbose: written.verbose === true,
  }
}
