import { type Command, CommanderError } from 'commander'
import { type EvhaError, usage } from '../base/errors.ts'
import type { ExitCode } from './exit-codes.ts'
import { failed } from './failed.ts'
import { examplesOf, fullName } from './help.ts'
import { talk, writeData } from './output.ts'
import { buildProgram } from './program.ts'
import type { Result } from './result.ts'
import { sharedOf } from './shared-options.ts'

/** Runs one command line and returns the exit code after stdout has accepted its data. */
export async function runCommandLine(argv: readonly string[]): Promise<ExitCode> {
  let result: Result | null = null
  const program = buildProgram((program) => async (work) => {
    result = await work(sharedOf(program, process.env))
  })
  try {
    await program.parseAsync([...argv], { from: 'user' })
  } catch (thrown) {
    if (thrown instanceof CommanderError && thrown.exitCode === 0) return 0
    // A missing command has shown the help already; with `--json` a program still gets its object.
    if (isMissingCommand(thrown) && !asWritten(argv).json) return 2
    result = failed(
      thrown instanceof CommanderError ? usageOf(thrown, typedCommand(program, argv)) : thrown,
      { shared: asWritten(argv) },
    )
  }
  return print(result, argv)
}

/** Turns an unexpected, uncaught error into one sentence. */
export function surprised(thrown: unknown, argv: readonly string[]): ExitCode {
  return print(failed(thrown, { shared: asWritten(argv) }), argv)
}

function isMissingCommand(thrown: unknown): boolean {
  return thrown instanceof CommanderError && thrown.code === 'commander.help'
}

function print(result: Result | null, argv: readonly string[]): ExitCode {
  if (result === null) return 2
  if (!asWritten(argv).json) writeData(result.text)
  else if (result.json !== null) writeData(`${JSON.stringify(result.json, null, 2)}\n`)
  talk(result.last ?? [])
  return result.exitCode
}

/** The shared switches, read from a command line that may be too wrong to parse. */
function asWritten(argv: readonly string[]): { json: boolean; color: boolean; verbose: boolean } {
  const end = argv.indexOf('--')
  const options = end < 0 ? argv : argv.slice(0, end)
  return {
    json: options.includes('--json'),
    color: !options.includes('--no-color'),
    verbose: options.includes('-v') || options.includes('--verbose'),
  }
}

/** The intended command, as far as its words are known. */
function typedCommand(program: Command, argv: readonly string[]): Command {
  return argv.reduce(
    (command, word) => command.commands.find((one) => one.name() === word) ?? command,
    program,
  )
}

/** Commands that people expect, and what does that job here. */
const otherWords = new Map([
  ['upgrade', '`evha restart RUNBOOK --binary FILE` upgrades a cluster; use --image NAME for containers'],
  ['finish', '`evha resume` continues a migration to its finish gate'],
  ['version', '`evha --version` prints the version'],
])

/**
 * commander's error in evha's form: its sentence with its suggestion as the cure, or else an example of the command.
 */
function usageOf(error: CommanderError, command: Command): EvhaError {
  const words = isMissingCommand(error) ? 'no command is given' : error.message
  const [first = '', suggestion = ''] = words.replace(/^error: /, '').split('\n')
  const meant = /^\((.*)\)$/.exec(suggestion)?.[1]
  const known = otherWords.get(/^unknown command '(.*)'$/.exec(first)?.[1] ?? '')
  if (known !== undefined && command.parent === null) return usage(first, known)
  return usage(first, meant === undefined ? howToType(command) : lowerFirst(meant))
}

function howToType(command: Command): string {
  const [example] = examplesOf(command)
  if (command.parent === null || example === undefined) return '`evha --help` shows the commands'
  return `${example[0]}; \`${fullName(command)} --help\` shows all options`
}

const lowerFirst = (text: string) => text.charAt(0).toLowerCase() + text.slice(1)
