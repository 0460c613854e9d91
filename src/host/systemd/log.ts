import { type LogEvent, readLog } from '../../evnode/log/logs.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { lastLogOf, logOf } from './systemd.ts'

/** The last events of one invocation of a unit that matter to evha, oldest first. */
export async function eventsIn(
  context: CommonContext,
  host: Host,
  invocation: string,
  linesMax?: number,
): Promise<readonly LogEvent[]> {
  if (invocation === '') return []
  return readLog(await runOk(context, host, logOf(invocation, linesMax)))
}

/** Enough lines to contain a node's last heights, at up to three Raft lines a block. */
const unitLines = 2_000

/** The last events of a unit, over all its invocations. */
export const eventsOfUnit = async (
  context: CommonContext,
  host: Host,
  lines = unitLines,
): Promise<readonly LogEvent[]> => readLog(await linesOfUnit(context, host, lines))

/** The same as text, with systemd's own lines. */
export const linesOfUnit = (context: CommonContext, host: Host, lines = unitLines): Promise<string> =>
  runOk(context, host, lastLogOf(host.spec.unit, lines))
