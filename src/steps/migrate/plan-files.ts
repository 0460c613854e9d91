import { inheritedRoute } from '../../chain/da/polling.ts'
import { ownDaSettings } from '../../chain/da/route.ts'
import { keeperFile } from '../../chain/da/start-height.ts'
import { filesOf, type MemberFiles, modelOf } from '../../cluster/member/files-of.ts'
import { dropInFor } from '../../cluster/member/install-base.ts'
import type { ConfigChanges } from '../../evnode/config/config.ts'
import { addressFor, daAddressKey } from '../../evnode/config/da-polling.ts'
import { keepingSignerToken } from '../../evnode/config/da-route.ts'
import { unitMode } from '../../evnode/unit/mode.ts'
import type { Unit } from '../../evnode/unit/unit.ts'
import { deadManUnitPath, deadManUnitText } from '../../host/dead-man/place.ts'
import type { InstalledFile } from '../../host/files/install-file.ts'
import { readNodeKeyPublic } from '../../host/install-identity.ts'
import { peerIdsOf, timingIn } from '../../host/members.ts'
import { serviceUser } from '../../host/service-user.ts'
import { readSourceFiles, type SourceFiles, sha256 } from '../../host/source-files.ts'
import { configPath, genesisPath, staged, unitPath } from '../../host/systemd/unit-files.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { onEach } from '../../step-kit/run-command.ts'
import { fact, type Host } from '../../step-kit/step.ts'
import type { MigrationContext } from './facts.ts'

export interface FilePlan {
  /** The live unit. */
  readonly unit: Unit
  readonly files: Readonly<Record<string, readonly InstalledFile[]>>
  readonly diff: Readonly<Record<string, readonly string[]>>
  readonly timing: string
  readonly peerIds: Readonly<Record<string, string>>
}

export const isUnit = ({ path }: InstalledFile, spec: NodeSpec) =>
  path === unitPath(spec) || path === staged(spec).unit

export const isConfig = ({ path }: InstalledFile, spec: NodeSpec) =>
  path === configPath(spec) || path === staged(spec).config

/** The sha256 of one planned file of each host, by name. */
export const plannedDigests = ({ nodes }: MigrationContext, plan: FilePlan, isWanted: typeof isUnit) =>
  Object.fromEntries(
    nodes.map(({ spec }) => [
      spec.name,
      sha256(plan.files[spec.name]?.find((file) => isWanted(file, spec))?.text ?? ''),
    ]),
  )

export const unitIn = (files: readonly InstalledFile[] | undefined, spec: NodeSpec): string =>
  files?.find((file) => isUnit(file, spec))?.text ?? ''

/** The public node keys, base64, by node name; '' for a missing one. */
export const nodeKeys = (context: MigrationContext) =>
  onEach(context.nodes, (host) => readNodeKeyPublic(context, host))

export const withoutKey = (context: MigrationContext, keys: Readonly<Record<string, string>>) =>
  context.nodes.filter((host) => keys[host.spec.name] === '')

/** Every file of every host, made from the source's live ones. `apply` installs this plan and `verify` compares with it. */
export async function planFiles(
  context: MigrationContext,
  keys: Readonly<Record<string, string>>,
): Promise<FilePlan> {
  const { source, runbook } = context
  const live = await readSourceFiles(context, source)
  const peerIds = peerIdsOf(keys)
  const timing = timingIn(runbook, fact(context, 'check').rttMaxMs)
  const model = modelOf(source.spec, live)
  const founding = { timing, da: { address: model.config.daAddress, namespace: model.config.daNamespace } }
  const files: Record<string, InstalledFile[]> = {}
  const diff: Record<string, readonly string[]> = {}
  const ownDa = await onEach(context.nodes, async (host) => ({
    ...keepingSignerToken(live, await ownDaSettings(context, host)),
    ...(await pollSettings(context, host, live)),
  }))
  for (const { spec } of context.nodes) {
    const made = filesOf(spec, { model, runbook, peerIds, founding, da: ownDa[spec.name] ?? {} })
    diff[spec.name] = made.diff
    files[spec.name] = filesFor(context, spec, made, live)
  }
  return { unit: live.unit, files, diff, timing: timing.because, peerIds }
}

/** The member's DA address, where polling changes it. A run of an older release keeps the files that it has prepared. */
async function pollSettings(
  context: MigrationContext,
  host: Host,
  live: SourceFiles,
): Promise<ConfigChanges> {
  const { daPolls } = fact(context, 'check')
  if (daPolls === undefined) return {}
  const { daAddress } = await inheritedRoute(context, host, context.source, live)
  const address = addressFor(daAddress, daPolls.includes(host.spec.name))
  return address === daAddress ? {} : { [daAddressKey]: address }
}

function filesFor(
  context: MigrationContext,
  spec: NodeSpec,
  { config, unit }: MemberFiles,
  live: SourceFiles,
): InstalledFile[] {
  const owner = serviceUser(context, spec)
  const deadMan = { path: deadManUnitPath(spec), text: deadManUnitText(spec), mode: 0o644, owner: '' }
  if (spec.name === context.source.spec.name) {
    const to = staged(spec)
    return [
      { path: to.config, text: config, mode: 0o600, owner },
      { path: to.unit, text: unit, mode: unitMode(unit), owner: '' },
      { ...dropInFor(spec, 'raft'), path: to.dropIn },
      dropInFor(spec, 'single'),
      deadMan,
      keeperFile(spec),
    ]
  }
  return [
    { path: genesisPath(spec), text: live.genesisText, mode: 0o600, owner },
    { path: configPath(spec), text: config, mode: 0o600, owner },
    dropInFor(spec, 'raft'),
    { path: unitPath(spec), text: unit, mode: unitMode(unit), owner: '' },
    deadMan,
    keeperFile(spec),
  ]
}
