import { refuseStaleInspection } from '../../check/preflight/other-run.ts'
import { copyEnvironment, copyPassphrase } from '../../cluster/member/copy-environment.ts'
import { withDryRunKeys, withoutDryRunIds } from '../../cluster/member/dry-run-keys.ts'
import { claimSource } from '../../host/fence/claim.ts'
import { installNodeKey } from '../../host/install-identity.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { nodeKeyPath } from '../../host/systemd/unit-files.ts'
import { onEach, stuck } from '../../step-kit/run-command.ts'
import { done, notYet, toPeers } from '../../step-kit/step.ts'
import type { MigrationContext, MigrationStep } from './facts.ts'
import { isConfig, isUnit, nodeKeys, planFiles, plannedDigests, withoutKey } from './plan-files.ts'
import { installMemberFiles, installServices } from './prepare/install-files.ts'
import { installPrograms } from './prepare/install-programs.ts'
import { verifyHosts } from './prepare/verify-hosts.ts'

/** Installs on every host what it needs as a member, and starts nothing. The chain keeps running. */
export const preparePeers: MigrationStep<'preparePeers'> = {
  name: 'preparePeers',
  plan: ({ peers, source }) => [
    `on ${peers.map((peer) => peer.spec.name).join(', ')}: install the genesis, evnode.yaml, a node key, the node's unit with its environment files, the guard and the dead-man switch; start none of them`,
    `on ${source.spec.name}: let the unit start only with evha's permit, and give it that permit; install the guard, and put the member's files beside the live ones without using them`,
  ],
  precheck: refuseStaleInspection,
  apply: async (context) => {
    await claimSource(context, context.source)
    const { unit } = await readNodeFiles(context, context.source)
    await installPrograms(context, unit)
    await copyPassphrase(toPeers(context))
    await installNodeKeys(context)
    await copyEnvironment(toPeers(context), unit)
    const plan = await planFiles(context, await requireNodeKeys(context))
    await installMemberFiles(context, plan)
    await installServices(context, unit, plan)
    const diff = context.dryRun ? withoutDryRunIds(plan.diff) : plan.diff
    return { diff, timing: plan.timing, peerIds: plan.peerIds }
  },
  verify: async (context) => {
    const keys = await nodeKeys(context)
    const [keyless] = withoutKey(context, keys)
    if (keyless !== undefined) return notYet(`${keyless.spec.name}: it has no node key yet`)
    const plan = await planFiles(context, keys)
    const hosts = await verifyHosts(context, plan)
    if (!hosts.done) return hosts
    return done({
      peerIds: plan.peerIds,
      configSha256: plannedDigests(context, plan, isConfig),
      unitSha256: plannedDigests(context, plan, isUnit),
      diff: plan.diff,
      timing: plan.timing,
    })
  },
}

const installNodeKeys = (context: MigrationContext) =>
  onEach(context.peers, (peer) => installNodeKey(context, peer))

/** The public node key of every host, by name. Throws when a host has none. */
async function requireNodeKeys(context: MigrationContext): Promise<Readonly<Record<string, string>>> {
  const found = await nodeKeys(context)
  const keys = context.dryRun ? withDryRunKeys(found) : found
  const [keyless] = withoutKey(context, keys)
  if (keyless !== undefined)
    throw stuck(`${keyless.spec.name}: ${nodeKeyPath(keyless.spec)} has no public key`)
  return keys
}
