import { runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { isUp, readUnit, showUnit, type UnitState } from './systemd.ts'

/** The present state of a unit on a host; by default of the node's unit. */
export const unitStateOn = async (
  context: CommonContext,
  host: Host,
  unit = host.spec.unit,
): Promise<UnitState> => readUnit(await runOk(context, host, showUnit(unit)))

export const isUnitUp = async (context: CommonContext, host: Host, unit = host.spec.unit): Promise<boolean> =>
  isUp(await unitStateOn(context, host, unit))
