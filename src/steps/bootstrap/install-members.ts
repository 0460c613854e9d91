import { dirname } from 'node:path'
import { ownDaSettings } from '../../chain/da/route.ts'
import { keeperFile } from '../../chain/da/start-height.ts'
import { scrapeIntervalFor } from '../../check/full-blocks.ts'
import { p2pPortOf } from '../../check/preflight/bare-host.ts'
import { withDryRunKeys } from '../../cluster/member/dry-run-keys.ts'
import { asInstalled } from '../../cluster/member/member-unit.ts'
import { mergeConfig, readConfig, scrapeIntervalKey } from '../../evnode/config/config.ts'
import { addressFor, daAddressKey } from '../../evnode/config/da-polling.ts'
import { durationText } from '../../evnode/config/go-duration.ts'
import { raftChanges } from '../../evnode/config/raft-changes.ts'
import { plainSettings, singleConfig, singleUnit } from '../../evnode/config/throwaway.ts'
import { raftUnit } from '../../evnode/unit/raft.ts'
import { parseUnit } from '../../evnode/unit/unit.ts'
import { readSecretFile } from '../../host/files/files.ts'
import { type InstalledFile, installInOrder, notAsInstalled } from '../../host/files/install-file.ts'
import { installGuard } from '../../host/guard/member-guard.ts'
import { installNodeKey, readNodeKeyPublic } from '../../host/install-identity.ts'
import { allMembers, peerIdsOf, timingIn } from '../../host/members.ts'
import { serviceUser } from '../../host/service-user.ts'
import { reloadUnits } from '../../host/systemd/systemd.ts'
import { configPath, permitDropInPath, signerPath, unitPath } from '../../host/systemd/unit-files.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { hostPort } from '../../runbook/address.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { onEach, runOk, stuck } from '../../step-kit/run-command.ts'
import { done, fact, notYet, type Step, type StepContext } from '../../step-kit/step.ts'
import type { BootstrapFacts } from './facts.ts'
import { daOfNew } from './inspect.ts'
import { clientFor } from './inspect-clients.ts'

type Context = StepContext<BootstrapFacts>

export const installMembers: Step<'layMembers', BootstrapFacts> = {
  name: 'layMembers',
  plan: ({ nodes }) => [
    `on ${nodes.length} nodes: write a node key, evnode.yaml with all members, and the unit, not enabled; no node can start without its permit`,
  ],
  apply: async (context) => {
    await onEach(context.peers, (peer) => installNodeKey(context, peer))
    const planned = await plan(context)
    if (planned === null) throw stuck('not every node has a node key')
    await onEach(context.nodes, async (host) => {
      await installInOrder(context, host, planned.files[host.spec.name] ?? [])
      await runOk(context, host, installGuard(host.spec))
      await runOk(context, host, reloadUnits())
    })
    return undefined
  },
  verify: async (context) => {
    const planned = await plan(context)
    if (planned === null) return notYet('not every node has a node key')
    const { files, peerIds, timing } = planned
    for (const host of context.nodes) {
      const { name, unit: unitName } = host.spec
      const wrong = await notAsInstalled(context, host, files[name] ?? [])
      if (wrong !== null) return notYet(`${name}: ${wrong} does not have the planned content`)
      const unit = await unitStateOn(context, host, unitName)
      if (!unit.dropIns.includes(permitDropInPath(host.spec)) || unit.needsReload)
        return notYet(`${name}: systemd has not read the permit's drop-in`)
    }
    return done({ peerIds, timing })
  },
}

interface Plan {
  readonly files: Readonly<Record<string, readonly InstalledFile[]>>
  readonly peerIds: Readonly<Record<string, string>>
  readonly timing: string
}

/**
 * Every file of every node, made from the configuration that `init` wrote. `apply` installs this plan and `verify` compares
 * with it. null while a node has no key, because its peer id comes from it.
 */
async function plan(context: Context): Promise<Plan | null> {
  const { nodes, source, runbook } = context
  const read = await onEach(nodes, (host) => readNodeKeyPublic(context, host))
  const keys = context.dryRun ? withDryRunKeys(read) : read
  if (Object.values(keys).includes('')) return null
  // A dry run has not run `init`.
  const written = context.dryRun ? '' : await runOk(context, source, readSecretFile(configPath(source.spec)))
  const peerIds = peerIdsOf(keys)
  const timing = timingIn(runbook, fact(context, 'check').rttMaxMs)
  const members = allMembers(runbook, peerIds, p2pPortOf)
  const { blockTimeMs, execution, daPolls = [] } = fact(context, 'check')
  const ownDa = await onEach(nodes, (host) => ownDaSettings(context, host))
  const filesOf = (spec: NodeSpec): InstalledFile[] => {
    const user = serviceUser(context, spec)
    const { address: daAddress, namespace: daNamespace } = daOfNew(runbook)
    const place = {
      binary: spec.binary,
      home: spec.home,
      passphraseFile: spec.passphraseFile ?? '',
      rpc: hostPort(spec.rpc.host, spec.rpc.port),
      address: spec.address,
      p2pPort: p2pPortOf(spec),
      daAddress,
      daNamespace,
      ...clientFor(spec, execution),
    }
    const changes = {
      ...singleConfig(place, { ...plainSettings, blockTimeMs }),
      ...(execution === undefined
        ? {}
        : { [scrapeIntervalKey]: durationText(scrapeIntervalFor(blockTimeMs)) }),
      ...raftChanges({
        node: spec.name,
        members,
        timing,
        raftDir: spec.raftDir,
        signerPath: dirname(signerPath(spec)),
        otherPeers: context.runbook.p2p.fullNodes,
      }),
      ...ownDa[spec.name],
      [daAddressKey]: addressFor(spec.da?.address ?? daAddress, daPolls.includes(spec.name)),
    }
    const unit = raftUnit(parseUnit(singleUnit(place, user)), { home: spec.home, settings: changes })
    return [
      { path: configPath(spec), text: mergeConfig(`${written}\n`, changes).text, mode: 0o600, owner: user },
      keeperFile(spec),
      {
        path: unitPath(spec),
        text: asInstalled(unit.text, spec, readConfig(written)),
        mode: 0o644,
        owner: '',
      },
    ]
  }
  return {
    files: Object.fromEntries(nodes.map(({ spec }) => [spec.name, filesOf(spec)])),
    peerIds,
    timing: timing.because,
  }
}
