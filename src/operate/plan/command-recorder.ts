import type { Command } from '../../base/command.ts'
import { quoteAll } from '../../base/quote.ts'
import { killCommand, startCommand } from '../../remote/detached.ts'
import { printed, printing } from '../../remote/printing.ts'
import { renderRedacted } from '../../remote/render.ts'
import type { Described } from '../../run/json/fields.ts'
import type { plannedCommand } from '../../run/json/plan.ts'
import { readHere } from '../../run/state/remote-ops.ts'
import type { RemoteOps } from '../../step-kit/remote-ops.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'

/** A planned command in readable form. */
export type PlannedCommand = Described<typeof plannedCommand>

/** Collects the commands of a dry run in order, a repeated one once. */
export class CommandRecorder {
  readonly #commands = new Map<string, PlannedCommand>()

  write(host: string, command: Command): void {
    const planned = { host, says: command.says, text: renderRedacted(command), mutates: command.mutates }
    const key = JSON.stringify([host, planned.says, planned.text])
    if (!this.#commands.has(key)) this.#commands.set(key, planned)
  }

  /** The commands since the last call. */
  take(): PlannedCommand[] {
    const commands = [...this.#commands.values()]
    this.#commands.clear()
    return commands
  }
}

/** The hosts of a dry run: they really answer, but nothing changes on them. */
export const dryRun = (hosts: readonly Host[], recorder: CommandRecorder): Host[] =>
  hosts.map(({ spec, remote }) => ({
    spec,
    remote: printing(remote, (host, command) => recorder.write(host, command)),
  }))

/** The context of a step in a dry run; the hosts in `context` must be in a dry run already. */
export function dryRunContext(context: StepContext, recorder: CommandRecorder): StepContext {
  return { ...context, dryRun: true, ops: dryRunOps(recorder), sleep: () => Promise.resolve() }
}

/** Prints copies and background jobs. It never finds a job, because none was started. */
function dryRunOps(recorder: CommandRecorder): RemoteOps {
  return {
    readHere,
    relay: (from, to) => {
      for (const { remote, command } of [from, ...to]) recorder.write(remote.name, command)
      return Promise.resolve({ bytes: 0, from: printed, to: to.map(() => printed) })
    },
    hostToHost: (from, to) => {
      for (const { remote, command } of [from, ...to]) recorder.write(remote.name, command)
      return Promise.resolve({ from: printed, to: to.map(() => printed) })
    },
    startDetached: (remote, job) => {
      recorder.write(remote.name, startCommand(job))
      return Promise.resolve()
    },
    statusOfDetached: () => Promise.resolve({ kind: 'none' }),
    killDetached: (remote, dir) => {
      recorder.write(remote.name, killCommand(dir))
      return Promise.resolve()
    },
    endOfDetached: killCommand,
    shellText: quoteAll,
  }
}
