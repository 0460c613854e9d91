// A workstation that a test puts to sleep. It drives a migration in its own process, in which the guard can be removed;
// no flag of evha can do that.

import type { Command } from '../../src/base/command.ts'
import type { Gate } from '../../src/base/names.ts'
import { deadManWasFirst } from '../../src/host/dead-man/commands.ts'
import { startRun } from '../../src/run/drive/drive.ts'
import { silentObserver } from '../../src/run/drive/observer.ts'
import { migration } from '../../src/run/procedures/migrate.ts'
import { realWorld } from '../../src/run/world.ts'

const [runbook = '', stateDir = '', chain = '', sleepBefore = '', guard = ''] = process.argv.slice(2)

let slept = false

/** Falls asleep with a command ready to be sent, so that nothing can reach evha between waking and that command. */
function sleepOn({ says }: Command): void {
  if (slept || !says.startsWith(sleepBefore)) return
  slept = true
  process.stdout.write('asleep\n')
  process.kill(process.pid, 'SIGSTOP')
}

/**
 * The command as it is sent; without the guard, as if no hold covered it. The stop would also fail because no dead-man
 * is armed. That refusal is taken out, so that the guard alone decides.
 */
function handed(given: Command): Command {
  sleepOn(given)
  const [program, ...words] = given.argv
  const argv = [program, ...words.map((word) => word.replaceAll(`exit ${deadManWasFirst}`, ':'))] as const
  const command = given.says.startsWith(sleepBefore) ? { ...given, argv } : given
  const { under: _, ...unguarded } = command
  return guard === 'off' ? unguarded : command
}

const sleepyWorld: typeof realWorld = {
  ...realWorld,
  openHosts: async (...args) =>
    (await realWorld.openHosts(...args)).map(({ spec, remote }) => ({
      spec,
      remote: {
        ...remote,
        run: (command, signal) => remote.run(handed(command), signal),
        stream: (command, signal) => remote.stream(handed(command), signal),
      },
    })),
}

const gates: readonly Gate[] = ['cutover', 'commit', 'finish']
const end = await startRun(migration, runbook, {
  stateDir,
  confirms: new Map(gates.map((gate) => [gate, chain])),
  approver: { ask: () => Promise.resolve('later') },
  observer: {
    ...silentObserver,
    entered: (state) => process.stdout.write(`${state.path}\n`),
    progress: (text) => process.stdout.write(`${text}\n`),
    failed: (_, failure) => process.stdout.write(`${failure.message}\n`),
  },
  world: sleepyWorld,
  stopNow: new AbortController().signal,
  stopSoon: () => false,
}).catch((error: unknown) => ({
  exitCode: (error as { kind?: string }).kind === 'locked' ? 7 : 1,
  // JSON does not print the message of an Error.
  said: String(error),
}))
process.stdout.write(`${JSON.stringify(end)}\n`)
process.exitCode = end.exitCode
