import { reads, script } from '../../../base/command.ts'
import { EvhaError } from '../../../base/errors.ts'
import type { NodeConfig } from '../../../evnode/config/config.ts'
import { effectiveConfig, signerFile } from '../../../evnode/config/effective.ts'
import { hasKeeper } from '../../../evnode/unit/da-start.ts'
import { nodeCommand, passphraseFileIn } from '../../../evnode/unit/unit.ts'
import { holdsContainer } from '../container/contained.ts'
import { containerFindings } from '../container/container-findings.ts'
import { executionFact } from '../evm/execution.ts'
import type { SeenChain } from '../facts.ts'
import type { Finding } from '../finding.ts'
import { type Binary, inspectBinary, readBinary } from '../host/binary.ts'
import { memberFenceFiles } from '../host/fence/member-fence.ts'
import { guardDrift } from '../host/guard/member-guard.ts'
import { type HostResources, readResources, surveyResources } from '../host/resources.ts'
import { passphraseFileOf } from '../host/service-user.ts'
import { readNodeFiles } from '../host/systemd/started-node.ts'
import { permitDropInPath } from '../host/systemd/unit-files.ts'
import { type ConfigDamage, configDamageOf } from '../member/own-config.ts'
import { runOk } from '../run-command.ts'
import type { CommonContext, Host } from '../step.ts'
import { openUnitFindings } from './open-units.ts'
import { inspectUpkeep, readUpkeep, type Upkeep } from './upkeep.ts'

/** A member of a running cluster: its settings and the state of its host. */
export interface MemberInspection {
  readonly host: Host
  readonly config: NodeConfig
  readonly user: string
  readonly binary: Binary
  readonly resources: HostResources
  readonly upkeep: Upkeep
  readonly execution: SeenChain['execution']
  readonly damage: ConfigDamage | null
  /** The fence of a member. `notYet`: an open run has its permit there, and may need to start a single sequencer. */
  readonly fence: 'installed' | 'notYet' | 'missing'
  /** The file of its guard that is missing or outdated; null when there is none. */
  readonly guardDrift: string | null
  /** Its unit keeps a DA start height. */
  readonly hasKeeper: boolean
  readonly isContained: boolean
  /** The public key in its key file, base64; '' when there is none. */
  readonly publicKey: string
  /** What is wrong with its container, and with the secrets in its units. */
  readonly exposed: readonly Finding[]
}

/** Reads only. Throws EvhaError when the host or its files cannot be read. */
async function surveyMember(context: CommonContext, host: Host): Promise<MemberInspection> {
  const files = await readNodeFiles(context, host)
  const config = effectiveConfig(files)
  const user = host.spec.user ?? files.unitState.user
  const passphraseFile = passphraseFileOf(host.spec, passphraseFileIn(nodeCommand(files.unit)))
  const spec = { ...host.spec, passphraseFile }
  const { execution } = executionFact(nodeCommand(files.unit))
  const secrets = [passphraseFile, execution?.jwtSecretFile ?? ''].filter(Boolean)
  const isContained = holdsContainer(files.unit)
  const [binary, resources, upkeep, damage, publicKey, drift, ...exposed] = await Promise.all([
    runOk(context, host, inspectBinary(nodeCommand(files.unit).binary)),
    runOk(context, host, surveyResources(spec, user)),
    runOk(context, host, inspectUpkeep(spec)),
    configDamageOf(context, host, files),
    runOk(context, host, readPublicKey(signerFile(files))),
    guardDrift(context, host),
    isContained ? containerFindings(context, host, secrets) : [],
    openUnitFindings(context, host),
  ])
  return {
    host: { ...host, spec },
    config,
    user,
    binary: readBinary(binary),
    resources: readResources(resources),
    upkeep: readUpkeep(upkeep),
    damage,
    guardDrift: drift,
    hasKeeper: hasKeeper(files.unitText),
    isContained,
    exposed: exposed.flat(),
    publicKey,
    fence: fenceAmong(files.unitState.dropIns, spec),
    execution,
  }
}

const readPublicKey = (path: string) =>
  reads(
    'read the public key of signer.json',
    script('. public-key.sh\nif [ -e "$1" ]; then public_key "$1"; fi', path),
  )

function fenceAmong(dropIns: readonly string[], spec: Host['spec']): MemberInspection['fence'] {
  if (dropIns.includes(memberFenceFiles(spec).dropIn)) return 'installed'
  return dropIns.includes(permitDropInPath(spec)) ? 'notYet' : 'missing'
}

/** The same, or the error. */
export async function inspectOrWhy(
  context: CommonContext,
  host: Host,
): Promise<MemberInspection | EvhaError> {
  try {
    return await surveyMember(context, host)
  } catch (thrown) {
    if (!(thrown instanceof EvhaError) || thrown.kind === 'interrupted') throw thrown
    return thrown
  }
}
