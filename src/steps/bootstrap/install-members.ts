import { ownDaSettings } from '../../chain/da/route.ts'
import { keeperFile } from '../../chain/da/start-height.ts'
import { scrapeIntervalFor } from '../../check/full-blocks.ts'
import { p2pPortOf } from '../../check/preflight/bare-host.ts'
import { withDryRunKeys } from '../../cluster/member/dry-run-keys.ts'
import { filesOf } from '../../cluster/member/files-of.ts'
import { mergeConfig, readConfig, scrapeIntervalKey } from '../../evnode/config/config.ts'
import { addressFor, daAddressKey } from '../../evnode/config/da-polling.ts'
import { durationText } from '../../evnode/config/go-duration.ts'
import { plainSettings, singleConfig, singleUnit } from '../../evnode/config/throwaway.ts'
import { parseUnit } from '../../evnode/unit/unit.ts'
import { readSecretFile } from '../../host/files/files.ts'
import { type InstalledFile, installInOrder, notAsInstalled } from '../../host/files/install-file.ts'
import { installGuard } from '../../host/guard/member-guard.ts'
import { installNodeKey, readNodeKeyPublic } from '../../host/install-identity.ts'
import { peerIdsOf, timingIn } from '../../host/members.ts'
import { serviceUser } from '../../host/service-user.ts'
import { reloadUnits } from '../../host/systemd/systemd.ts'
import { configPath, permitDropInPath, unitPath } from '../../host/systemd/unit-files.ts'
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
  const { blockTimeMs, execution, daPolls = [] } = fact(context, 'check')
  const ownDa = await onEach(nodes, (host) => ownDaSettings(context, host))
  const filesOn = (spec: NodeSpec): InstalledFile[] => {
    const user = serviceUser(context, spec)
    const { address, namespace: daNamespace } = daOfNew(runbook)
    const daAddress = addressFor(spec.da?.address ?? address, daPolls.includes(spec.name))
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
    const { text: configText } = mergeConfig(`${written}\n`, {
      ...singleConfig(place, { ...plainSettings, blockTimeMs }),
      ...(execution === undefined
        ? {}
        : { [scrapeIntervalKey]: durationText(scrapeIntervalFor(blockTimeMs)) }),
    })
    const model = {
      name: '',
      address: spec.address,
      unit: parseUnit(singleUnit(place, user)),
      configText,
      // After `apply` the source has a member's peers, and no node has another's P2P port.
      config: { ...readConfig(configText), p2pPeers: [], p2pPort: undefined },
    }
    // The model's unit has the flags of the node's own client already.
    const { execution: _, ...own } = spec
    const da = { ...ownDa[spec.name], [daAddressKey]: daAddress }
    const { config, unit } = filesOf(own, { model, runbook, peerIds, founding: { timing }, da })
    return [
      { path: configPath(spec), text: config, mode: 0o600, owner: user },
      keeperFile(spec),
      { path: unitPath(spec), text: unit, mode: 0o644, owner: '' },
    ]
  }
  return {
    files: Object.fromEntries(nodes.map(({ spec }) => [spec.name, filesOn(spec)])),
    peerIds,
    timing: timing.because,
  }
}
