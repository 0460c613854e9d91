import { refuseStaleInspection } from '../../check/preflight/other-run.ts'
import {
  copyEnvironment,
  copyPassphrase,
  environmentLacking,
  removeEnvironment,
} from '../../cluster/member/copy-environment.ts'
import { withDryRunKeys, withoutDryRunIds } from '../../cluster/member/dry-run-keys.ts'
import { installBase } from '../../cluster/member/install-base.ts'
import {
  endWaitingContainer,
  installContainer,
  makeContainer,
  removeContainer,
} from '../../cluster/member/install-container.ts'
import { installClient, removeClient } from '../../evm/install/install.ts'
import { isContained } from '../../host/container/contained.ts'
import { removeDeadMan } from '../../host/dead-man/commands.ts'
import { deadManUnit } from '../../host/dead-man/place.ts'
import { claimSource } from '../../host/fence/claim.ts'
import { givePermit } from '../../host/fence/permits.ts'
import { restorePeer } from '../../host/files/before.ts'
import { remove } from '../../host/files/files.ts'
import { type InstalledFile, installInOrder, notAsInstalled } from '../../host/files/install-file.ts'
import { guardFiles, installGuard, removeGuard } from '../../host/guard/member-guard.ts'
import { installBinary, installNodeKey } from '../../host/install-identity.ts'
import { sha256 } from '../../host/source-files.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { enableUnit, reloadUnits } from '../../host/systemd/systemd.ts'
import { configPath, nodeKeyPath, permitDropInPath, staged } from '../../host/systemd/unit-files.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { onEach, runOk, stuck } from '../../step/run-command.ts'
import { done, fact, type Host, notYet } from '../../step/step.ts'
import type { MigrationContext, MigrationStep } from './facts.ts'
import { isUnit, nodeKeys, planFiles, unitIn, withoutKey } from './plan-files.ts'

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
    await runOk(context, host, restorePeer(spec))
    await runOk(context, host, removeDeadMan(spec))
    await runOk(context, host, removeEnvironment(spec))
    await runOk(context, host, removeContainer(spec))
    if (context.facts.check?.execution !== undefined)
      await runOk(context, host, removeClient(spec, context.run))
    await runOk(context, host, reloadUnits())
  })
  await runOk(context, source, removeGuard(source.spec))
  // Without the drop-in the unit needs no permit, so removing the permit later blocks no start.
  await runOk(context, source, remove('remove the drop-in', [permitDropInPath(source.spec)]))

  await runOk(context, source, removeDeadMan(source.spec))
  await runOk(context, source, endWaitingContainer(source.spec))
  await runOk(context, source, reloadUnits())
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
