import { stripVTControlCharacters } from 'node:util'
import { rethrowIfStopped } from '../base/errors.ts'
import { executionClientOf } from '../evnode/execution.ts'
import type { LogEvent } from '../evnode/log/logs.ts'
import type { Unit } from '../evnode/unit/file.ts'
import { nodeCommand } from '../evnode/unit/node-command.ts'
import { eventsIn } from '../host/systemd/log.ts'
import { lastLogOf } from '../host/systemd/systemd.ts'
import { unitStateOn } from '../host/systemd/unit-state.ts'
import type { Replayed } from '../step-kit/facts.ts'
import { runOk } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'
import { clientUnit } from './client-service.ts'
import { clientOn } from './execution.ts'
import { runningClient } from './install/running-client.ts'

/** What a node's process has logged since its start; empty when the log cannot be read. */
export async function eventsSinceStart(
  context: CommonContext,
  host: Host,
  linesMax?: number,
): Promise<readonly LogEvent[]> {
  try {
    const { invocation } = await unitStateOn(context, host)
    return await eventsIn(context, host, invocation, linesMax)
  } catch (thrown) {
    rethrowIfStopped(thrown, context.signal)
    return []
  }
}

/** Only when the log has both: the client was ahead, and the node took it back. */
export function takenBackIn(events: readonly LogEvent[]): { from: number; to: number } | null {
  const ahead = events.find((event) => event.kind === 'clientAhead')
  const back = events.find((event) => event.kind === 'clientTakenBack')
  return ahead?.kind === 'clientAhead' && back?.kind === 'clientTakenBack'
    ? { from: ahead.height, to: back.target }
    : null
}

/**
 * The blocks that the node replayed to its client before it led, and the time by its own clock; null when it replayed
 * none.
 */
export function replayedIn(events: readonly LogEvent[]): Replayed | null {
  const behind = events.find((event) => event.kind === 'clientBehind')
  const caughtUp = events.find((event) => event.kind === 'clientCaughtUp')
  if (caughtUp?.kind !== 'clientCaughtUp' || behind?.atMs === undefined || caughtUp.atMs === undefined)
    return null
  return { blocks: caughtUp.blocks, tookMs: Math.max(0, caughtUp.atMs - behind.atMs) }
}

/** The last error in the log of the client that this unit's node drives; '' when it has logged no error, or no unit runs the client. */
export async function lastClientError(context: CommonContext, host: Host, node: Unit): Promise<string> {
  const flags = executionClientOf(nodeCommand(node))
  if (flags === null) return ''
  const unit = await clientUnit(context, host, await runningClient(context, host, clientOn(host, flags)))
  if (unit === '') return ''
  const lines = stripVTControlCharacters(await runOk(context, host, lastLogOf(unit, 100))).split('\n')
  return (
    lines
      .flatMap((line) => /\b(?:ERROR|Error:|WARN.*[Ii]nvalid|panicked).*/.exec(line) ?? [])
      .at(-1)
      ?.slice(0, 300) ?? ''
  )
}
