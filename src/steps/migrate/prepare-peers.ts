import { dirname } from 'node:path'
import { ownDaSettings } from '../../chain/da/route.ts'
import { keeperFile } from '../../chain/da/start-height.ts'
import { refuseStaleInspection } from '../../check/preflight/other-run.ts'
import {
  copyEnvironment,
  copyPassphrase,
  environmentLacking,
  removeEnvironment,
} from '../../cluster/member/copy-environment.ts'
import { withDryRunKeys, withoutDryRunIds } from '../../cluster/member/dry-run-keys.ts'
import { dropInFor, installBase } from '../../cluster/member/install-base.ts'
import {
  endWaitingContainer,
  installContainer,
  makeContainer,
  removeContainer,
} from '../../cluster/member/install-container.ts'
import { asInstalled } from '../../cluster/member/member-unit.ts'
import { installClient, removeClient } from '../../evm/install/install.ts'
import { defaultP2pPort, mergeConfig } from '../../evnode/config/config.ts'
import { ownDaKeys } from '../../evnode/config/da-route.ts'
import { effectiveConfig } from '../../evnode/config/effective.ts'
import { movedListeners, rpcAddressOf } from '../../evnode/config/listeners.ts'
import { raftChanges } from '../../evnode/config/raft-changes.ts'
import { unitMode } from '../../evnode/unit/mode.ts'
import { raftUnit } from '../../evnode/unit/raft.ts'
import type { Unit } from '../../evnode/unit/unit.ts'
import { isContained, withOwnLauncher, withoutContainer } from '../../host/container/contained.ts'
import { removeDeadMan } from '../../host/dead-man/commands.ts'
import { deadManUnit, deadManUnitPath, deadManUnitText } from '../../host/dead-man/place.ts'
import { claimSource } from '../../host/fence/claim.ts'
import { givePermit } from '../../host/fence/permits.ts'
import { bringBefore } from '../../host/files/before.ts'
import { remove } from '../../host/files/files.ts'
import { type InstalledFile, installInOrder, notAsInstalled } from '../../host/files/install-file.ts'
import { guardFiles, installGuard, removeGuard } from '../../host/guard/member-guard.ts'
import { installBinary, installNodeKey, readNodeKeyPublic } from '../../host/install-identity.ts'
import { allMembers, peerIdsOf, timingIn } from '../../host/members.ts'
import { serviceUser } from '../../host/service-user.ts'
import { readSourceFiles, type SourceFiles, sha256 } from '../../host/source-files.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { enableUnit, reloadUnits } from '../../host/systemd/systemd.ts'
import {
  configPath,
  genesisPath,
  nodeKeyPath,
  permitDropInPath,
  signerPath,
  staged,
  unitPath,
} from '../../host/systemd/unit-files.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { onEach, runOk, stuck } from '../../step/run-command.ts'
import { done, fact, type Host, notYet } from '../../step/step.ts'
import type { MigrationContext, MigrationStep } from './facts.ts'

export const preparePeers: MigrationStep<'preparePeers'> = {
  name: 'preparePeers',
  plan: ({ peers, source }) => [
    `on ${peers.map((peer) => peer.spec.name).join(', ')}: directories, environment files of the unit that they lack, genesis, a node key of their own, merged evnode.yaml, unit with the permit's drop-in, disabled; the member's guard; the dead-man's unit, not armed`,
    `on ${source.spec.name}: permit and drop-in for single mode, and a guard that waits for the commit; config and unit of the member are staged beside the live ones`,
  ],
  precheck: refuseStaleInspection,
  apply: async (context) => {
    const { source } = context
    await claimSource(context, source)
    const { unit } = await readNodeFiles(context, source)
    await onEach(context.peers, async (peer) => {
      await installBase(context, peer)
      await (isContained(peer.spec, unit)
        ? installContainer(context, peer, unit)
        : installBinary(context, context.source, peer, fact(context, 'check').binarySha256))
      await installClient(context, source, peer, unit)
    })
    await copyPassphrase(context)
    await onEach(context.peers, (peer) => installNodeKey(context, peer))
    await copyEnvironment(context, unit)
    const found = await nodeKeys(context)
    const keys = context.dryRun ? withDryRunKeys(found) : found
    const [keyless] = withoutKey(context, keys)
    if (keyless !== undefined)
      throw stuck(`${keyless.spec.name}: ${nodeKeyPath(keyless.spec)} has no public key`)
    const plan = await planFiles(context, keys)
    await onEach(context.nodes, (host) => installFiles(context, host, plan.files[host.spec.name] ?? []))
    await onEach(context.nodes, async (host) => {
      await runOk(context, host, installGuard(host.spec))
      await runOk(context, host, reloadUnits())
      await runOk(context, host, enableUnit(deadManUnit(host.spec)))
      if (isContained(host.spec, unit))
        await makeContainer(context, host, unitIn(plan.files[host.spec.name], host.spec))
    })
    const diff = context.dryRun ? withoutDryRunIds(plan.diff) : plan.diff
    return { diff, timing: plan.timing, peerIds: plan.peerIds }
  },
  verify: async (context) => {
    const keys = await nodeKeys(context)
    const [keyless] = withoutKey(context, keys)
    if (keyless !== undefined) return notYet(`${keyless.spec.name}: it has no node key yet`)
    const plan = await planFiles(context, keys)
    const [lacking] = await environmentLacking(context, plan.unit)
    if (lacking !== undefined) return notYet(`${lacking.peer.spec.name}: ${lacking.path} is not there`)
    for (const host of context.nodes) {
      const wrong = await notAsInstalled(context, host, plan.files[host.spec.name] ?? [])
      if (wrong !== null) return notYet(`${host.spec.name}: ${wrong} is not as it should be`)
      const unit = await unitStateOn(context, host)
      if (!unit.dropIns.includes(permitDropInPath(host.spec)) || unit.needsReload)
        return notYet(`${host.spec.name}: systemd has not read the permit's drop-in`)
      if (!unit.dropIns.includes(guardFiles(host.spec).dropIn))
        return notYet(`${host.spec.name}: systemd has not read the guard's drop-in`)
      if (host !== context.source && unit.unitFileState === 'enabled')
        return notYet(`${host.spec.name}: ${host.spec.unit} is enabled; it must stay disabled until commit`)
      const deadMan = await unitStateOn(context, host, deadManUnit(host.spec))
      if (deadMan.unitFileState !== 'enabled')
        return notYet(
          `${host.spec.name}: ${deadManUnit(host.spec)} is not enabled; a reboot would not start it`,
        )
    }
    const digestsOf = (pick: (file: InstalledFile, spec: NodeSpec) => boolean) =>
      Object.fromEntries(
        context.nodes.map(({ spec }) => [
          spec.name,
          sha256((plan.files[spec.name] ?? []).find((file) => pick(file, spec))?.text ?? ''),
        ]),
      )
    return done({
      peerIds: plan.peerIds,
      configSha256: digestsOf(
        (file, spec) => file.path === configPath(spec) || file.path === staged(spec).config,
      ),
      unitSha256: digestsOf(isUnit),
      diff: plan.diff,
      timing: plan.timing,
    })
  },
}

/** Makes every host as it was before its preparation; safe to repeat, also on a host that had none. */
export async function bringBack(context: MigrationContext): Promise<void> {
  const { source } = context
  await onEach(context.peers, async ({ spec, remote }) => {
    const host = { spec, remote }
    await runOk(context, host, removeGuard(spec))
    await runOk(context, host, bringBefore(spec))
    await runOk(context, host, removeDeadMan(spec))
    await runOk(context, host, removeEnvironment(spec))
    await runOk(context, host, removeContainer(spec))
    if (context.facts.check?.execution !== undefined)
      await runOk(context, host, removeClient(spec, context.run))
    await runOk(context, host, reloadUnits())
  })
  // The drop-in goes first: without it the unit needs no permit, so removing the permit later blocks no start.
  await runOk(context, source, remove('remove the drop-in', [permitDropInPath(source.spec)]))
  await runOk(context, source, removeGuard(source.spec))
  await runOk(context, source, removeDeadMan(source.spec))
  await runOk(context, source, endWaitingContainer(source.spec))
  await runOk(context, source, reloadUnits())
}

interface FilePlan {
  /** The live unit. */
  readonly unit: Unit
  readonly files: Readonly<Record<string, readonly InstalledFile[]>>
  readonly diff: Readonly<Record<string, readonly string[]>>
  readonly timing: string
  readonly peerIds: Readonly<Record<string, string>>
}

const isUnit = ({ path }: InstalledFile, spec: NodeSpec) =>
  path === unitPath(spec) || path === staged(spec).unit

const unitIn = (files: readonly InstalledFile[] | undefined, spec: NodeSpec): string =>
  files?.find((file) => isUnit(file, spec))?.text ?? ''

/** The public node keys, base64, by node name; '' for a missing one. */
const nodeKeys = (context: MigrationContext) =>
  onEach(context.nodes, (host) => readNodeKeyPublic(context, host))

const withoutKey = (context: MigrationContext, keys: Readonly<Record<string, string>>) =>
  context.nodes.filter((host) => keys[host.spec.name] === '')

/** Every file of every host, made from the source's live ones. `apply` installs this plan and `verify` compares with it. */
async function planFiles(
  context: MigrationContext,
  keys: Readonly<Record<string, string>>,
): Promise<FilePlan> {
  const { source, runbook } = context
  const live = await readSourceFiles(context, source)
  const peerIds = peerIdsOf(keys)
  const timing = timingIn(runbook, fact(context, 'check').rttMaxMs)
  const config = effectiveConfig(live)
  const members = allMembers(
    runbook,
    peerIds,
    (node) =>
      (node.name === source.spec.name ? config.p2pPort : (node.p2pPort ?? config.p2pPort)) ?? defaultP2pPort,
  )
  const files: Record<string, InstalledFile[]> = {}
  const diff: Record<string, readonly string[]> = {}
  const ownDa = await onEach(context.nodes, (host) => ownDaSettings(context, host))
  for (const { spec } of context.nodes) {
    const isSource = spec.name === source.spec.name
    const address = { source: source.spec.address, own: spec.address }
    const ofRaft = raftChanges({
      node: spec.name,
      members,
      timing,
      da: { address: config.daAddress, namespace: config.daNamespace },
      raftDir: spec.raftDir,
      signerPath: dirname(signerPath(spec)),
      rpcAddress: rpcAddressOf(config, spec.rpc, isSource),
      // The source keeps its P2P address, because full nodes outside the cluster list it.
      ...(isSource ? { p2pListen: config.p2pListen } : {}),
      otherPeers: [...config.p2pPeers, ...context.runbook.p2p.fullNodes],
    })
    const wanted = { ...ofRaft, ...ownDa[spec.name] }
    const unit = raftUnit(live.unit, {
      home: spec.home,
      binary: spec.binary,
      ...(spec.passphraseFile === undefined ? {} : { passphraseFile: spec.passphraseFile }),
      ...(spec.user === undefined ? {} : { user: spec.user }),
      address,
      ...(spec.execution === undefined ? {} : { execution: spec.execution }),
      settings: wanted,
      ownDa: ownDaKeys(spec),
    })
    const all = { ...unit.moved, ...movedListeners(live.configText, address), ...wanted }
    const changed = Object.entries(all).filter(([key]) => !unit.stays.includes(key))
    const merged = mergeConfig(live.configText, Object.fromEntries(changed))
    diff[spec.name] = merged.diff
    const text =
      isSource || isContained(spec, live.unit)
        ? withOwnLauncher(unit.text, spec)
        : withoutContainer(unit.text)
    files[spec.name] = filesFor(context, spec, isSource, merged.text, asInstalled(text, spec, config), live)
  }
  return { unit: live.unit, files, diff, timing: timing.because, peerIds }
}

function filesFor(
  context: MigrationContext,
  spec: NodeSpec,
  isSource: boolean,
  config: string,
  unit: string,
  live: SourceFiles,
): InstalledFile[] {
  const owner = serviceUser(context, spec)
  const deadMan = { path: deadManUnitPath(spec), text: deadManUnitText(spec), mode: 0o644, owner: '' }
  if (isSource) {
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

/**
 * On the source the permit comes before the drop-in that requires it, so that a restart is never refused. On a peer the
 * drop-in comes before the unit, so that no start ever succeeds.
 */
async function installFiles(
  context: MigrationContext,
  host: Host,
  files: readonly InstalledFile[],
): Promise<void> {
  if (host === context.source) await runOk(context, host, givePermit(host.spec, 'single', 'durable'))
  await installInOrder(context, host, files)
}
