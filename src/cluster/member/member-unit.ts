import { daStartPlace } from '../../chain/da/start-height.ts'
import { type NodeConfig, readConfig } from '../../evnode/config/config.ts'
import { daAddressKey, isPolled } from '../../evnode/config/da-polling.ts'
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
import type { Host } from '../../step-kit/step.ts'

/** Another member's unit with this node's own values. No flag overrides an address in `configText` that makes it poll DA. */
export function memberUnit(good: Host, unit: Unit, spec: NodeSpec, configText = ''): RaftUnit {
  const { daAddress } = readConfig(configText)
  const polling = isPolled(daAddress) ? { [daAddressKey]: daAddress } : {}
  const bare = parseUnit(withoutPermit(unit.text), unit.dropIns, unit.surroundings)
  const made = raftUnit(bare, {
    home: spec.home,
    binary: spec.binary,
    ...(spec.passphraseFile === undefined ? {} : { passphraseFile: spec.passphraseFile }),
    ...(spec.user === undefined ? {} : { user: spec.user }),
    settings: polling,
    ownDa: [...ownDaKeys(spec), ...Object.keys(polling)],
    address: { source: good.spec.address, own: spec.address, described: spec.settings },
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
