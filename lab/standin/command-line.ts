import type { App } from './app.ts'
import { type StandinEnvironment, standinEnvironment } from './environment.ts'
import { NodeFailure, NodePanic, textOf } from './failure.ts'
import { usageText } from './flag-specs.ts'
import { type Flags, parseFlags } from './flags.ts'
import { init } from './init.ts'
import { netInfo } from './net-info.ts'
import { versionText } from './release.ts'
import { rollback } from './rollback.ts'
import { start } from './start.ts'
import { withVariables } from './variables.ts'

type Command = (flags: Flags, environment: StandinEnvironment) => Promise<void> | void

const commands: Readonly<Record<string, Command>> = {
  init,
  start,
  rollback,
  'net-info': netInfo,
  version: (_, { release }) => {
    process.stdout.write(versionText(release))
  },
}
const aliases: Readonly<Record<string, string>> = { run: 'start', node: 'start' }

/**
 * Runs one command of an application with the real node's command line, files, RPC and log lines. Resolves with the
 * exit code.
 */
export async function commandLine(app: App, [word = '', ...rest]: readonly string[]): Promise<number> {
  process.stderr.on('error', () => {})
  const command = aliases[word] ?? word
  const action = Object.hasOwn(commands, command) ? commands[command] : undefined
  if (action === undefined) {
    process.stderr.write(
      `Error: unknown command "${word}" for "${app}"\nRun '${app} --help' for usage.\nunknown command "${word}" for "${app}"\n`,
    )
    return 1
  }
  const environment = standinEnvironment(process.env, app)
  try {
    const flags = parseFlags(rest, command, environment)
    if (flags.help) process.stdout.write(usageText(command, environment))
    else await action(command === 'version' ? flags : withVariables(flags, command, environment), environment)
    return 0
  } catch (thrown) {
    if (thrown instanceof NodePanic) {
      process.stderr.write(`panic: ${thrown.message}\n\ngoroutine 1 [running]:\n`)
      return 2
    }
    const text = textOf(thrown)
    const detail = thrown instanceof NodeFailure ? '' : `${thrown instanceof Error ? thrown.stack : ''}\n`
    process.stderr.write(`${detail}Error: ${text}\n${usageText(command, environment)}\n${text}\n`)
    return 1
  }
}
