// What to do about a producer whose blocks do not reach DA, when no test of DA has found the cause.
import type { LogEvent } from '../../evnode/log/logs.ts'
import { eventsOfUnit } from '../../host/systemd/log.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { orNull } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

export const hasDaError = (events: readonly LogEvent[]): boolean =>
  events.some(({ kind }) => kind === 'daFailed')

/** The node gives a submission no deadline, so one that hangs logs nothing (node.md: DA). `restart` is the command that ends it. */
export const cureOfUnsent = ({ name, unit }: NodeSpec, isLogSilent: boolean, restart: string): string =>
  isLogSilent
    ? `its log has no failed submission, so one probably hangs, which only a restart ends. A node with da.tx_signer starts only if its endpoint answers calls. Type ${restart}`
    : `read what DA answers, on ${name}: journalctl -u ${unit} | grep 'DA.*submission failed'`

/** The same after a look at the host's log. */
export async function findCureOfUnsent(context: CommonContext, host: Host, restart: string): Promise<string> {
  const events = await orNull(context, () => eventsOfUnit(context, host))
  return cureOfUnsent(host.spec, events !== null && !hasDaError(events), restart)
}
