import { daStartPlace } from '../../chain/da/start-height.ts'
import type { NodeConfig } from '../../evnode/config/config.ts'
import { ownDaKeys } from '../../evnode/config/da-route.ts'
import { withDaStart } from '../../evnode/unit/da-start.ts'
import { withoutPermit } from '../../evnode/unit/permit.ts'
import { type RaftUnit, raftUnit } from '../../evnode/unit/raft.ts'
import { parseUnit, type Unit } from '../../evnode/unit/unit.ts'
import {
  holdsContainer,
  isContained,
  withOwnLauncher,
  withoutContainer,
} from '../../host/container/contained.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import type { Host } from '../../step/step.ts'

/** Another member's unit with this node's own values. */
export function memberUnit(good: Host, unit: Unit, spec: NodeSpec): RaftUnit {
  const bare = parseUnit(withoutPermit(unit.text), unit.dropIns, unit.surroundings)
  const made = raftUnit(bare, {
    home: spec.home,
    binary: spec.binary,
    ...(spec.passphraseFile === undefined ? {} : { passphraseFile: spec.passphraseFile }),
    ...(spec.user === undefined ? {} : { user: spec.user }),
    ownDa: ownDaKeys(spec),
    address: { source: good.spec.address, own: spec.address },
    ...(spec.execution === undefined ? {} : { execution: spec.execution }),
  })
  return {
    ...made,
    text: isContained(spec, unit) ? withOwnLauncher(made.text, spec) : withoutContainer(made.text),
  }
}

/** A member's unit as it is installed: with its DA start height. */
export const asInstalled = (
  text: string,
  spec: NodeSpec,
  config: Pick<NodeConfig, 'daBlockTimeMs'>,
): string => withDaStart(text, daStartPlace(spec, config), holdsContainer(parseUnit(text)))
