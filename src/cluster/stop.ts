import { isUp, killUnit, stopUnit } from '../host/systemd/systemd.ts'
import { isUnitUp, unitStateOn } from '../host/systemd/unit-state.ts'
import { runOk, stuck, until } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'

/**
 * Stops the unit of a member and proves it stopped. SIGKILL is fine, because the others have what its store could lose.
 */
export async function stopForGood(context: CommonContext, host: Host): Promise<void> {
  const { unit } = host.spec
  const state = await unitStateOn(context, host, unit)
  if (!isUp(state)) return
  const stopped = await host.remote.run(stopUnit(unit, 20_000), context.signal)
  if (stopped.kind === 'unknown') await runOk(context, host, killUnit(unit))
  const down = await until(context, { timeoutMs: 10_000, everyMs: 200, dryRun: true }, async () =>
    (await isUnitUp(context, host, unit)) ? null : true,
  )
  if (down === null) throw stuck(`${host.spec.name}: ${unit} does not stop`)
}
