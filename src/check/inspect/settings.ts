import { advice, evha, ifSo, onHost } from '../../base/advice.ts'
import { reads, script } from '../../base/command.ts'
import { followingOf, unitTaking } from '../../chain/da/polling.ts'
import { changedDaKeys } from '../../chain/da/runbook-route.ts'
import { formerMemberFindings } from '../../cluster/keys/former-members.ts'
import { carriedFindings } from '../../cluster/member/carried-files.ts'
import { findFiles } from '../../cluster/member/missing-files.ts'
import { configDamageOf } from '../../cluster/member/own-config.ts'
import { executionFact } from '../../evm/execution.ts'
import { polledAddress } from '../../evnode/config/da-polling.ts'
import { effectiveConfig, signerFile } from '../../evnode/config/effective.ts'
import { hasKeeper } from '../../evnode/unit/da-start.ts'
import { unitMode } from '../../evnode/unit/mode.ts'
import { nodeCommand, passphraseFileIn } from '../../evnode/unit/unit.ts'
import { inspectBinary, readBinary } from '../../host/binary.ts'
import { holdsContainer } from '../../host/container/contained.ts'
import { containerFindings } from '../../host/container/container-findings.ts'
import { memberFenceFiles, recordedOn } from '../../host/fence/member-fence.ts'
import { guardEndingOn, guardSilenceMaxMs, guardStatusOn } from '../../host/guard/guard-status.ts'
import { guardDrift, isGuardStopped } from '../../host/guard/member-guard.ts'
import { provedOn } from '../../host/guard/proved-builds.ts'
import { measurements } from '../../host/measured.ts'
import { readResources, surveyResources } from '../../host/resources.ts'
import { passphraseFileOf } from '../../host/service-user.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { kept, permitDropInPath, unitPath } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { type Finding, warns } from '../../step-kit/finding.ts'
import { orNull, runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { type Measured, measure } from '../measured.ts'
import { writableEnvironment } from '../preflight/as-member/writable-environment.ts'
import type { MemberSettings, Upkeep } from '../snapshot.ts'
import { changedNamespaces } from './changed-namespaces.ts'
import { hasFullNode } from './full-node.ts'

/** A member's settings, and the state of its host. Reads only. */
export function inspectSettings(context: CommonContext, host: Host): Promise<Measured<MemberSettings>> {
  const { name, unit } = host.spec
  const cure = advice`${onHost(name, `systemctl cat ${unit}`)}. If a file is lost: ${ifSo(evha('repair', { node: name }))}`
  return measure('its settings cannot be read', () => surveyMember(context, host), cure)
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
  const signer = config.kms === null ? { signerFile: signerFile(files) } : { kms: config.kms.provider }
  const isContained = holdsContainer(files.unit)
  const [
    namespaces,
    recorded,
    binary,
    resources,
    upkeep,
    damage,
    publicKey,
    drift,
    isStopped,
    guard,
    provedBuilds,
    following,
    otherDa,
    missing,
    isBesideFullNode,
    ...exposed
  ] = await Promise.all([
    context.rpc(host).namespace(),
    recordedOn(context, host),
    runOk(context, host, inspectBinary(nodeCommand(files.unit).binary)),
    runOk(context, host, surveyResources(spec, user)),
    runOk(context, host, inspectUpkeep(spec)),
    configDamageOf(context, host, files),
    runOk(context, host, readPublicKey(signerFile(files))),
    guardDrift(context, host),
    isGuardStopped(context, host),
    guardStatusOn(context, host),
    provedOn(context, host),
    followingOf(context, host, files.unitState.invocation),
    changedDaKeys(context, host, files),
    runOk(context, host, findFiles({ ...spec, ...signer })),
    hasFullNode(context, host, execution),
    isContained ? containerFindings(context, host, secrets) : [],
    openUnitFindings(context, host),
    changedNamespaces(context, host, config),
    formerMemberFindings(context, host),
    writableEnvironment(context, host, files.unit),
    carriedFindings(context, host, files),
  ])
  const isIdle = isStopped || (guard.silentMs ?? 0) > guardSilenceMaxMs
  const guardEnding = isIdle ? await orNull(context, () => guardEndingOn(context, host)) : null
  return {
    spec,
    config,
    ...(namespaces.kind === 'ok' ? { namespaces: namespaces.value } : {}),
    recorded,
    user,
    binary: readBinary(binary),
    resources: readResources(resources),
    upkeep: readUpkeep(upkeep),
    damage,
    // The marks of an unfinished repair are no files of the node.
    missingFiles: missing.split('\n').filter((line) => !['', 'half', 'client'].includes(line)),
    guardDrift: drift,
    isGuardStopped: isStopped,
    guard,
    ...(guardEnding ? { guardEnding } : {}),
    provedBuilds,
    hasKeeper: hasKeeper(files.unitText),
    following,
    isDaAddressFixed: unitTaking(host, files, polledAddress(config.daAddress)) === null,
    otherDa,
    isContained,
    ...(isBesideFullNode ? { hasFullNode: true } : {}),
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
  const { dropIn, spare } = memberFenceFiles(spec)
  if (dropIns.includes(dropIn) || dropIns.includes(spare)) return 'installed'
  return dropIns.includes(permitDropInPath(spec)) ? 'notYet' : 'missing'
}

export const inspectUpkeep = (spec: NodeSpec) =>
  reads(
    `inspect restarts, clock and firewall of ${spec.unit}`,
    script(
      `. now.sh
. firewall.sh
echo "clock=$(now_ms 2>&1 | head -n 1)"
systemctl show "$1" --property=Restart,UnitFileState,NRestarts,StartLimitIntervalUSec,StartLimitBurst
echo "unsaved=$(unsaved_rules)"
PATH=$PATH:/usr/sbin:/sbin
command -v iptables >/dev/null || command -v iptables-legacy >/dev/null || echo iptables=missing
echo "loopback=$(cat /sys/class/net/lo/operstate 2>/dev/null)"`,
      spec.unit,
    ),
    // firewalld is slow to answer on a busy host.
    { timeoutMs: 60_000 },
  )

export function readUpkeep(text: string): Upkeep {
  const values = new Map(text.split('\n').map((line) => [line.split('=', 1)[0], line.replace(/^[^=]*=/, '')]))
  const value = (key: string) => values.get(key) ?? ''
  const { number, unmeasured } = measurements()
  return {
    restart: value('Restart'),
    unitFileState: value('UnitFileState'),
    restarts: Number(value('NRestarts')) || 0,
    limitInterval: value('StartLimitIntervalUSec'),
    limitBurst: value('StartLimitBurst'),
    clockMs: number('its clock', value('clock')),
    unmeasured,
    ...(value('iptables') === 'missing' ? { lacksIptables: true } : {}),
    ...(value('loopback') === 'down' ? { isLoopbackDown: true } : {}),
    ...(value('unsaved') === '' ? {} : { unsavedRules: value('unsaved') }),
  }
}

/** A member's unit, and the one that it had as the sequencer, where everybody on the host can read a secret in it. */
async function openUnitFindings(context: CommonContext, host: Host): Promise<Finding[]> {
  const { spec } = host
  const paths = [unitPath(spec), kept(spec).unit]
  const read = script(
    `for path in "$@"; do
  if [ -f "$path" ] && [ "$(stat -L -c %a -- "$path")" = 644 ]; then base64 -w 0 -- "$path"; fi
  echo .
done`,
    ...paths,
  )
  const said = await runOk(
    context,
    host,
    reads('read the units that everybody can read', read, { sensitive: true }),
  )
  const texts = said.split('\n').map((line) => Buffer.from(line.slice(0, -1), 'base64').toString('utf8'))
  return paths
    .filter((_, i) => unitMode(texts[i] ?? '') === 0o600)
    .map((path) => ({
      ...warns('unit-secret-readable', spec.name, {
        what: `${path} holds a secret, and everybody on the host can read it`,
        why: 'a DA token lets its holder spend the funds of the account',
        cure: `chmod 600 ${path}`,
        evidence: 'its mode is 644',
      }),
      fix: { commands: [['chmod', '600', path]], undo: `chmod 644 ${path}` },
    }))
}
