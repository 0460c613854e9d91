import { reads, script } from '../../base/command.ts'
import { configDamageOf } from '../../cluster/member/own-config.ts'
import { executionFact } from '../../evm/execution.ts'
import { effectiveConfig, signerFile } from '../../evnode/config/effective.ts'
import { hasKeeper } from '../../evnode/unit/da-start.ts'
import { nodeCommand, passphraseFileIn } from '../../evnode/unit/unit.ts'
import { inspectBinary, readBinary } from '../../host/binary.ts'
import { holdsContainer } from '../../host/container/contained.ts'
import { containerFindings } from '../../host/container/container-findings.ts'
import { memberFenceFiles } from '../../host/fence/member-fence.ts'
import { guardDrift, isGuardStopped } from '../../host/guard/member-guard.ts'
import { readResources, surveyResources } from '../../host/resources.ts'
import { passphraseFileOf } from '../../host/service-user.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { permitDropInPath } from '../../host/systemd/unit-files.ts'
import { runOk } from '../../step/run-command.ts'
import type { CommonContext, Host } from '../../step/step.ts'
import { type Measured, measure } from '../measured.ts'
import type { MemberSettings } from '../snapshot.ts'
import { openUnitFindings } from './open-units.ts'
import { inspectUpkeep, readUpkeep } from './upkeep.ts'

/** A member's settings, and the state of its host. Reads only. */
export async function inspectSettings(context: CommonContext, host: Host): Promise<Measured<MemberSettings>> {
  const settings = await measure('its settings cannot be read', () => surveyMember(context, host))
  if ('value' in settings) return settings
  const { name, unit } = host.spec
  return {
    ...settings,
    cure: `on ${name}: systemctl cat ${unit}; uptime. If a file is lost: evha repair RUNBOOK ${name}`,
  }
}

/** Throws EvhaError when the host or its files cannot be read. */
async function surveyMember(context: CommonContext, host: Host): Promise<MemberSettings> {
  const files = await readNodeFiles(context, host)
  const config = effectiveConfig(files)
  const user = host.spec.user ?? files.unitState.user
  const passphraseFile = passphraseFileOf(host.spec, passphraseFileIn(nodeCommand(files.unit)))
  const spec = { ...host.spec, passphraseFile }
  const { execution } = executionFact(nodeCommand(files.unit))
  const secrets = [passphraseFile, execution?.jwtSecretFile ?? ''].filter(Boolean)
  const isContained = holdsContainer(files.unit)
  const [binary, resources, upkeep, damage, publicKey, drift, isStopped, ...exposed] = await Promise.all([
    runOk(context, host, inspectBinary(nodeCommand(files.unit).binary)),
    runOk(context, host, surveyResources(spec, user)),
    runOk(context, host, inspectUpkeep(spec)),
    configDamageOf(context, host, files),
    runOk(context, host, readPublicKey(signerFile(files))),
    guardDrift(context, host),
    isGuardStopped(context, host),
    isContained ? containerFindings(context, host, secrets) : [],
    openUnitFindings(context, host),
  ])
  return {
    spec,
    config,
    user,
    binary: readBinary(binary),
    resources: readResources(resources),
    upkeep: readUpkeep(upkeep),
    damage,
    guardDrift: drift,
    isGuardStopped: isStopped,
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

function fenceAmong(dropIns: readonly string[], spec: Host['spec']): MemberSettings['fence'] {
  if (dropIns.includes(memberFenceFiles(spec).dropIn)) return 'installed'
  return dropIns.includes(permitDropInPath(spec)) ? 'notYet' : 'missing'
}
