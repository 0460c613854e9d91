import { blocked } from '../base/errors.ts'
import { settingVariables } from '../evnode/unit/environment.ts'
import { flagOverrides, nodeCommand } from '../evnode/unit/unit.ts'
import type { NodeFiles } from '../host/systemd/started-node.ts'
import { configPath } from '../host/systemd/unit-files.ts'
import type { Host } from '../step-kit/step.ts'

/**
 * Throws EvhaError 'blocked' when a flag or a variable of the unit overrides one of these settings, because evnode.yaml
 * would then have no effect.
 */
export function refuseFlags(
  { spec }: Host,
  { unit }: Pick<NodeFiles, 'unit'>,
  keys: readonly string[],
): void {
  const variable = settingVariables(unit).find(({ key }) => keys.includes(key))
  if (variable !== undefined)
    throw blocked(
      `${spec.name}: ${spec.unit} sets ${variable.key} by the variable ${variable.name}, which overrides evnode.yaml`,
      `on ${spec.name} write ${variable.key} with its value into ${configPath(spec)}, remove ${variable.name} from the environment that \`systemctl cat ${spec.unit}\` shows, then: systemctl daemon-reload; the node needs no restart for that`,
    )
  const flags = flagOverrides(nodeCommand(unit))
  const set = keys.filter((key) => flags[key] !== undefined)
  if (set.length === 0) return
  const [values, them] = set.length === 1 ? ['its value', 'the flag'] : ['their values', 'the flags']
  throw blocked(
    `${spec.name}: ${spec.unit} sets ${set.join(' and ')} by ${set.length === 1 ? 'a flag, which overrides' : 'flags, which override'} evnode.yaml`,
    `on ${spec.name} write ${set.join(' and ')} with ${values} into ${configPath(spec)}, remove ${them} from ${spec.unit}, then: systemctl daemon-reload; the node needs no restart for that`,
  )
}
