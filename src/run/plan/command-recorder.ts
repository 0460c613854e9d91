import type { Command } from '../../base/command.ts'
import { killCommand, startCommand } from '../../remote/detached.ts'
import { printed, printing } from '../../remote/printing.ts'
import { quoteAll, renderRedacted } from '../../remote/render.ts'
import type { Hands } from '../../steps/shared/remote-ops.ts'
import type { Host, StepContext } from '../../steps/shared/step.ts'
import { readHere } from '../drive/remote-ops.ts'
import type { Described } from '../json/fields.ts'
import type { plannedCommand } from '../json/plan.ts'

/** A planned command in readable form. */
export type PlannedCommand = Described<typeof plannedCommand>

/** Collects the commands of a dry run in order, a repeated one once. */
export class Paper {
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
export const onPaper = (hosts: readonly Host[], paper: Paper): Host[] =>
  hosts.map(({ spec, remote }) => ({
    spec,
    remote: printing(remote, (host, command) => paper.write(host, command)),
  }))

/** The context of a step in a dry run; the hosts in `context` must be on paper already. */
export function paperContext(context: StepContext, paper: Paper): StepContext {
  return { ...context, onPaper: true, hands: paperHands(paper), sleep: () => Promise.resolve() }
}

/** Prints copies and background jobs. It never finds a job, because none was started. */
function paperHands(paper: Paper): Hands {
  return {
    readHere,
    relay: (from, to) => {
      for (const { remote, command } of [from, ...to]) paper.write(remote.name, command)
      return Promise.resolve({ bytes: 0, from: printed, to: to.map(() => printed) })
    },
    hostToHost: (from, to) => {
      for (const { remote, command } of [from, ...to]) paper.write(remote.name, command)
      return Promise.resolve({ from: printed, to: to.map(() => printed) })
    },
    startDetached: (remote, job) => {
      paper.write(remote.name, startCommand(job))
      return Promise.resolve()
    },
    statusOfDetached: () => Promise.resolve({ kind: 'none' }),
    killDetached: (remote, dir) => {
      paper.write(remote.name, killCommand(dir))
      return Promise.resolve()
    },
    endOfDetached: killCommand,
    shellText: quoteAll,
  }
}
