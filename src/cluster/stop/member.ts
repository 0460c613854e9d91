import type { Command } from '../../base/command.ts'
import { askToStop, killUnit } from '../../host/systemd/systemd.ts'
import { isUnitUp } from '../../host/systemd/unit-state.ts'
import { runOk, stuck, until } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

/** A leader first hands over, for up to 3 s; the rest takes up to 10 s (node.md: Stop). */
const stopTimeoutMs = 20_000
const killTimeoutMs = 10_000
/** Each pause between two inspections may be downtime. */
const everyMs = 25

/** Makes a command depend on the host's dead-man switch, where one is armed. */
export type Careful = (command: Command) => Command

/** Waits for a member that was asked to stop. SIGKILL is fine, because the others have what its store could lose. */
export async function untilStopped(
  context: CommonContext,
  host: Host,
  careful: Careful = (command) => command,
): Promise<void> {
  const { name, unit } = host.spec
  const isDown = async () => ((await isUnitUp(context, host)) ? null : true)
  if (await until(context, { timeoutMs: stopTimeoutMs, everyMs, dryRun: true }, isDown)) return
  await runOk(context, host, careful(killUnit(unit)))
  if (await until(context, { timeoutMs: killTimeoutMs, everyMs }, isDown)) return
  throw stuck(`${name}: ${unit} does not stop`)
}

/** Stops the unit of one member and proves it stopped. */
export async function stopForGood(context: CommonContext, host: Host): Promise<void> {
  if (!(await isUnitUp(context, host))) return
  await runOk(context, host, askToStop(host.spec.unit))
  await untilStopped(context, host)
}
