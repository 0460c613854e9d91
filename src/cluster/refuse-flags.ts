import { blocked } from '../base/errors.ts'
import { flagOverrides, nodeCommand } from '../evnode/unit/unit.ts'
import type { NodeFiles } from '../host/systemd/started-node.ts'
import { configPath } from '../host/systemd/unit-files.ts'
import type { Host } from '../step/step.ts'

/**
 * Throws EvhaError 'blocked' when a flag of the unit overrides one of these settings, because evnode.yaml would then
 * have no effect.
 */
export function refuseFlags(
  { spec }: Host,
  { unit }: Pick<NodeFiles, 'unit'>,
  keys: readonly string[],
): void {
  const flags = flagOverrides(nodeCommand(unit))
  const set = keys.filter((key) => flags[key] !== undefined)
  if (set.length === 0) return
  const [values, them] = set.length === 1 ? ['its value', 'the flag'] : ['their values', 'the flags']
  throw blocked(
    `${spec.name}: ${spec.unit} sets ${set.join(' and ')} by ${set.length === 1 ? 'a flag, which overrides' : 'flags, which override'} evnode.yaml`,
    `on ${spec.name} write ${set.join(' and ')} with ${values} into ${configPath(spec)}, remove ${them} from ${spec.unit}, then: systemctl daemon-reload; the node needs no restart for that`,
  )
}
