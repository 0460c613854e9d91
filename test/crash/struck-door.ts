import { labControl } from '../../lab/control.ts'
import type { Command } from '../../src/base/command.ts'
import { die } from '../../src/journal/crash-point.ts'
import type { Outcome, Remote, Running } from '../../src/remote/remote.ts'
import { sendCommand } from '../../src/remote/send.ts'
import { untouched } from '../../src/remote/untouched.ts'
import type { FaultKind } from '../sim/faults.ts'
import type { Befalling } from './befalling.ts'

/** After this time a command has left an idle machine, and has usually not ended. */
const underWayMs = 15

const lost = (name: string, says: string): Outcome => ({
  kind: 'unknown',
  why: 'linkLost',
  message: `${name}: the link was lost during "${says}"`,
  durationMs: 0,
})

/** A command that never answers, in place of the real one: the SSH session hangs, and the host did nothing. */
function hanging({ under: _, stdin: __, ...command }: Command, hungMs: number): Command {
  return { ...command, argv: ['sleep', '600'], timeoutMs: Math.min(command.timeoutMs, hungMs) }
}

/**
 * The connection to a host, below everything that repeats or guards. Each command that leaves is a point, and so is
 * each answer.
 */
export function struckDoor(remote: Remote, befalling: Befalling): Remote {
  const { name } = remote
  const { labDir, hungMs } = befalling.plan
  const answered = (command: Command, outcome: Outcome): Outcome =>
    befalling.comesTo('answer', `${name}: ${command.says}`, command.often) === 'lost answer'
      ? lost(name, command.says)
      : outcome
  const leaving = (command: Command): { command: Command; kind: FaultKind | null } => {
    const kind = befalling.comesTo('send', `${name}: ${command.says}`, command.often)
    if (kind === 'kill before it') die()
    if (kind === 'kill in the middle of it') setTimeout(die, underWayMs)
    if (kind === 'host reboots') befalling.beside(labControl(labDir, 'reboot', name))
    return { command: kind === 'hung SSH' ? hanging(command, hungMs) : command, kind }
  }
  const run = async (given: Command, signal?: AbortSignal): Promise<Outcome> => {
    const { command, kind } = leaving(given)
    const outcome = remote.run(command, signal)
    if (kind === 'kill after it') return outcome.finally(die)
    return answered(given, await outcome)
  }
  return {
    ...untouched(remote),
    run,
    async stream(given, signal): Promise<Running> {
      const { command, kind } = leaving(given)
      const running = await remote.stream(command, signal)
      const done = running.done.then((outcome) =>
        kind === 'kill after it' ? die() : answered(given, outcome),
      )
      done.catch(() => {
        // The code that awaits `done` gets the error.
      })
      return { ...running, done }
    },
    send: (file, path, signal) => run(sendCommand(file, path), signal),
  }
}
