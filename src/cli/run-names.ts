import { statSync } from 'node:fs'
import type { Command } from 'commander'
import { cited } from '../base/advice.ts'
import { usage } from '../base/errors.ts'
import { runEndingWith } from '../journal/run-ending.ts'
import { listRuns } from '../journal/runs.ts'
import { commandOn, verbs } from '../run/command-on.ts'
import { withRunbook } from '../run/with-runbook.ts'
import { loadRunbook } from '../runbook/load.ts'
import { sharedOf } from './shared-options.ts'

/** Two runbooks may have the same chain id, so only a command that changes nothing takes a runbook for a run. */
const readOnly = ['status', 'explain', 'report']

/** Lets every command whose first argument is a run take the end of the run's id, or the runbook. */
export function acceptRunNames(program: Command): void {
  program.hook('preAction', (_program, command) => {
    const [typed] = command.processedArgs
    if (command.registeredArguments[0]?.name() !== 'run' || typeof typed !== 'string') return
    command.processedArgs[0] = runMeant(sharedOf(program, process.env).stateDir, typed, command.name())
  })
}

/** Returns an unknown name unchanged: the command reports it. */
function runMeant(stateDir: string, typed: string, command: string): string {
  const runs = listRuns(stateDir)
  const named = runEndingWith(
    typed,
    runs.map(({ run }) => run),
  )
  if (named !== undefined) return named
  if (!isFile(typed)) return typed
  const { chain } = loadRunbook(typed)
  const newest = runs.find((one) => one.chain === chain)
  if (newest === undefined)
    throw usage(
      `there is no run of ${chain} in ${stateDir}`,
      `${withRunbook(cited('adopt'), typed, stateDir)} continues a run of another workstation; \`evha check RUNBOOK\` inspects the chain itself`,
    )
  if (readOnly.includes(command)) return newest.run
  const verb = verbs.find((one) => one === command) ?? 'status'
  throw usage(
    `${command} takes a run, not a runbook`,
    `for the newest run of ${chain}: ${commandOn(verb, newest.run, stateDir)}`,
  )
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile()
  } catch {
    return false
  }
}
