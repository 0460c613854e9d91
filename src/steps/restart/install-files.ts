import { Secret } from '../../base/secret.ts'
import { shouldPoll, unitTaking } from '../../chain/da/polling.ts'
import { type DaContext, ownRoute } from '../../chain/da/route.ts'
import { changedDa } from '../../chain/da/runbook-route.ts'
import type { NextFiles } from '../../check/preflight/starts/needs.ts'
import { pointless } from '../../cluster/found.ts'
import { type ClusterPeers, formerPeers, peersAgain, readMembers } from '../../cluster/member/peers.ts'
import { type ChosenImages, chooseImages } from '../../cluster/member/version/choose-images.ts'
import {
  again,
  installBinary,
  readAskedBinary,
  refuseUnfit,
} from '../../cluster/member/version/install-binary.ts'
import { installImage } from '../../cluster/member/version/install-image.ts'
import { beside, forgetOld } from '../../cluster/member/version/swap.ts'
import { refuseFlags } from '../../cluster/refuse-flags.ts'
import type { ConfigChanges } from '../../evnode/config/config.ts'
import { mergeConfig, readConfig } from '../../evnode/config/config.ts'
import { addressFor, daAddressKey, isPolled, polledAddress } from '../../evnode/config/da-polling.ts'
import { losingThreshold, safeThreshold, thresholdKey } from '../../evnode/config/database.ts'
import { effectiveConfig } from '../../evnode/config/effective.ts'
import { changedTogether } from '../../evnode/config/may-differ.ts'
import { replaceFlag } from '../../evnode/unit/edit-flags.ts'
import { flagOverrides, nodeCommand } from '../../evnode/unit/unit.ts'
import type { Build } from '../../evnode/version.ts'
import { binaryOn } from '../../host/binary.ts'
import { holdsContainer } from '../../host/container/contained.ts'
import { remove } from '../../host/files/files.ts'
import { installInOrder } from '../../host/files/install-file.ts'
import { fileExists } from '../../host/files/swap.ts'
import { configOn, type NodeFiles, readNodeFiles } from '../../host/systemd/started-node.ts'
import { unitPath } from '../../host/systemd/unit-files.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import {
  type CommonContext,
  done,
  fact,
  type Host,
  type Step,
  type StepContext,
} from '../../step-kit/step.ts'
import { installMemberClients } from './clients.ts'
import { askedOf, type RestartFacts } from './facts.ts'
import { newConfig, newFiles } from './new-files.ts'
import { installPassphrase } from './new-passphrase.ts'

/** The nodes that this run restarts. */
export function askedNodes(context: Pick<StepContext, 'asked' | 'nodes'>, leads?: string): Host[] {
  const { node, leader, without = [] } = askedOf(context)
  return context.nodes.filter(({ spec: { name } }) =>
    leader === undefined
      ? name === (node ?? name) && !without.includes(name)
      : name === leads && name !== leader,
  )
}

/**
 * Installs a new binary or image and a changed evnode.yaml beside the old ones, and tries the program on each host. The
 * nodes run on.
 */
export const installFiles: Step<'layNew', RestartFacts> = {
  name: 'layNew',
  plan: (context) => {
    const { binary, image, config, passphraseFile, client } = askedOf(context)
    const hasOwnDa = context.nodes.some(({ spec }) => spec.da !== undefined)
    return [
      ...(binary === undefined
        ? []
        : [
            `install ${binary.path} beside each node's binary${image === undefined ? '' : ' outside a container'}, and check that it runs there`,
          ]),
      ...(image === undefined
        ? []
        : [
            `make ${image} available on every host${binary === undefined ? '' : ' of a container'}, check that it runs there, and write it into a copy of each compose file`,
          ]),
      ...(config === undefined
        ? []
        : [`write ${Object.keys(config).join(', ')} into a copy of each node's evnode.yaml`]),
      ...(passphraseFile === undefined
        ? []
        : [
            `encrypt each node's key with the passphrase in ${passphraseFile}, and install both beside the present files`,
          ]),
      ...(client === undefined
        ? []
        : ['install the new files of each execution client beside its present ones']),
      ...(hasOwnDa
        ? ["write the runbook's DA settings into a copy of evnode.yaml, where a node has different ones"]
        : []),
      ...((binary ?? image ?? config ?? passphraseFile ?? client) === undefined && !hasOwnDa
        ? [
            'no new files, unless a node is to begin or to stop polling DA, or lists a former member as its peer',
          ]
        : []),
    ]
  },
  apply: async (context) => {
    const { binary, image, config, passphraseFile, client } = askedOf(context)
    const isAsked = (binary ?? image ?? config ?? passphraseFile ?? client) !== undefined
    const hosts = askedNodes(context)
    const images = await chooseImages(context, askedOf(context))
    const builds = isAsked ? await installBuilds(context, images) : {}
    const daPolls = await onEach(hosts, (host) => willPoll(context, host, builds[host.spec.name]))
    const da = await onEach(hosts, (host) => changedDa(context, host, { polls: daPolls[host.spec.name] }))
    const peers = await outdatedPeers(context, hosts)
    const isOnlyDa = !isAsked && peers === undefined
    if (isOnlyDa && Object.values(da).every(isEmpty)) return { isNew: false, diff: {} }
    const isOnlyPolling =
      isOnlyDa && Object.values(await onEach(hosts, (host) => changedDa(context, host))).every(isEmpty)
    const units: string[] = []
    const diff = await onEach(hosts, async (host) => {
      if (!isAsked) await runOk(context, host, forgetOld(newFiles(host.spec, context.facts)))
      const settings = { ...config, ...da[host.spec.name], ...(await changedPeers(context, host, peers)) }
      if (isEmpty(settings)) return []
      const { lines, hasUnit } = await installConfig(context, host, settings)
      if (hasUnit) units.push(host.spec.name)
      return lines
    })
    if (passphraseFile !== undefined) await installPassphrase(context, passphraseFile)
    return {
      isNew: true,
      diff,
      daPolls,
      ...(peers === undefined ? {} : { peers }),
      ...(isOnlyPolling ? { isOnlyPolling } : {}),
      ...(units.length === 0 ? {} : { units }),
      ...((image ?? client?.image) === undefined ? {} : { images }),
      ...(await installMemberClients(context, images, builds)),
    }
  },
  verify: (_context, measured) =>
    Promise.resolve(
      measured?.diff === undefined
        ? { done: false, why: 'evha did not see whether every host has the new files' }
        : done({ ...measured, isNew: measured.isNew === true, diff: measured.diff }),
    ),
}

/** Makes each new evnode.yaml and unit again from the present ones, so that the restart reverts no edit. Returns the new files by node. */
export const stageAgain = (context: StepContext<RestartFacts>): Promise<Record<string, NextFiles>> =>
  onEach(askedNodes(context), async (host) => {
    if (!fact(context, 'layNew').isNew) return {}
    const { spec } = host
    const settings = {
      ...askedOf(context).config,
      ...(await changedDa(context, host, { polls: fact(context, 'layNew').daPolls?.[spec.name] })),
      ...(await changedPeers(context, host, fact(context, 'layNew').peers)),
    }
    await runOk(context, host, remove('remove the staged evnode.yaml', [newConfig(spec).next]))
    if (!isEmpty(settings)) await installConfig(context, host, settings)
    // A client's files are no start files of the node.
    const ofClient = context.facts.layNew?.clients?.[spec.name]?.files ?? []
    const files = newFiles(spec, context.facts).filter(({ live }) => !ofClient.includes(live))
    const isStaged = await Promise.all(files.map(({ next }) => fileExists(context, host, next)))
    return Object.fromEntries(files.flatMap(({ live, next }, k) => (isStaged[k] ? [[live, next]] : [])))
  })

const isEmpty = (settings: ConfigChanges) => Object.keys(settings).length === 0

/** Only in a plain restart. It must have all members: once some lists are mended, the others no longer show who has left. */
async function outdatedPeers(
  context: StepContext,
  hosts: readonly Host[],
): Promise<ClusterPeers | undefined> {
  if (Object.keys(askedOf(context)).length > 0) return undefined
  const configs = await onEach(hosts, (host) => configOn(context, host))
  const former = await formerPeers(context, hosts, ({ spec }) => configs[spec.name]?.p2pPeers ?? [])
  return former.length === 0 ? undefined : { members: await readMembers(context, hosts), former }
}

const changedPeers = async (
  context: StepContext,
  host: Host,
  peers?: ClusterPeers,
): Promise<ConfigChanges> =>
  peers === undefined ? {} : peersAgain(context, host, (await readNodeFiles(context, host)).configText, peers)

/** Installs the new binary or image, and returns it by node. It comes first, because the DA address must fit the build. */
async function installBuilds(
  context: StepContext<RestartFacts>,
  images: ChosenImages,
): Promise<Record<string, Build | null>> {
  const { binary, image } = askedOf(context)
  const content = binary === undefined ? null : await readAskedBinary(context, binary)
  const contained = await takersOfImage(context)
  const binaries = await onEach(askedNodes(context), async (host) => {
    await runOk(context, host, forgetOld(newFiles(host.spec, context.facts)))
    return content === null || contained.includes(host) ? null : installBinary(context, host, content)
  })
  return {
    ...binaries,
    ...(image === undefined ? {} : await installImages(context, contained, image, images)),
  }
}

/** Whether a node is to poll DA after its restart. Without a new build it keeps the present one. */
async function willPoll(context: DaContext, host: Host, build?: Build | null): Promise<boolean> {
  const [files, own] = await Promise.all([readNodeFiles(context, host), ownRoute(context, host)])
  const present = effectiveConfig(files)
  const polls = isPolled(present.daAddress)
  // A flag that evha cannot change must not hold up a restart; `check` names it.
  if (unitTaking(host, files, addressFor(present.daAddress, !polls)) === null) return polls
  const route = { ...present, ...own }
  const isSameNode = polledAddress(route.daAddress) === present.daAddress
  return shouldPoll(
    context,
    host,
    route,
    build ?? (await binaryOn(context, host, host.spec.binary)),
    isSameNode,
  )
}

async function installImages(
  context: StepContext<RestartFacts>,
  hosts: readonly Host[],
  image: string,
  { node }: ChosenImages,
): Promise<Record<string, Build>> {
  const images = await onEach(hosts, async (host) => {
    const installed = await installImage(context, host, image, node)
    refuseUnfit(context, host, installed, 'image')
    return installed
  })
  if (context.dryRun) return {}
  if (Object.values(images).every(({ isRunning }) => isRunning))
    context.tell(`every member in a container already runs ${image}`)
  return images
}

/** The hosts that get the image. None of them gets the binary, because the launcher has its place there. */
async function takersOfImage(context: StepContext<RestartFacts>): Promise<readonly Host[]> {
  const { binary, image } = askedOf(context)
  if (binary === undefined) return image === undefined ? [] : context.nodes
  const holds = await onEach(context.nodes, async (host) =>
    holdsContainer((await readNodeFiles(context, host)).unit),
  )
  const contained = context.nodes.filter(({ spec }) => holds[spec.name])
  const [first] = contained
  if (first === undefined) {
    if (image === undefined) return []
    throw pointless('no node runs in a container, so none takes --image', again('--binary alone'))
  }
  const isMixed = contained.length < context.nodes.length
  if (isMixed && image !== undefined) return contained
  throw pointless(
    `${first.spec.name}: its node runs in a container, which takes no --binary`,
    again(isMixed ? 'both --binary FILE and --image NAME' : '--image NAME alone'),
  )
}

/** Installs the changed configuration and returns the changed lines. */
async function installConfig(
  context: CommonContext,
  host: Host,
  config: ConfigChanges,
): Promise<{ readonly lines: readonly string[]; readonly hasUnit: boolean }> {
  const files = await readNodeFiles(context, host)
  const moved = await moveFlags(context, host, files, config)
  refuseFlags(
    host,
    files,
    Object.keys(config).filter((key) => !moved.includes(key)),
  )
  const { text, diff } = mergeConfig(files.configText, config)
  refuseTiming(host, readConfig(text, flagOverrides(nodeCommand(files.unit))).raft)
  refuseLosing(host, config)
  if (diff.length > 0) {
    const secret = new Secret(text)
    await installInOrder(context, host, [
      { path: newConfig(host.spec).next, text: secret, mode: 0o600, owner: '' },
    ])
  }
  return {
    lines: [
      ...diff,
      ...moved.map((key) =>
        key === daAddressKey
          ? `evha changes ${host.spec.unit}, whose flag would override ${key}`
          : `${key} is ${config[key]}; evha removes its flag from ${host.spec.unit}`,
      ),
    ],
    hasUnit: moved.length > 0,
  }
}

/**
 * Pace, pruning, the database's threshold and the DA address are often flags, which would override evnode.yaml. Installs the unit without them, and
 * returns their keys.
 */
async function moveFlags(
  context: CommonContext,
  host: Host,
  files: NodeFiles,
  config: ConfigChanges,
): Promise<string[]> {
  const { unitText, unitState } = files
  const without = (text: string, key: string) => replaceFlag(text, `(?:evnode|rollkit).${key}`, '')
  const isMoved = (key: string) =>
    [...changedTogether, thresholdKey].includes(key) || key.startsWith('pruning.')
  const keys = Object.keys(config).filter((key) => isMoved(key) && without(unitText, key) !== null)
  const address = config[daAddressKey]
  const forDa = (typeof address === 'string' ? unitTaking(host, files, address) : null) ?? unitText
  const moved = forDa === unitText ? keys : [...keys, daAddressKey]
  if (moved.length === 0 || unitState.fragmentPath !== unitPath(host.spec)) return []
  const unit = beside(unitPath(host.spec))
  const text = new Secret(keys.reduce((edited, key) => without(edited, key) ?? edited, forDa))
  await runOk(context, host, forgetOld([unit]))
  await installInOrder(context, host, [{ path: unit.next, text, mode: 0o600, owner: '' }])
  return moved
}

/** Only the asked settings count, so that a member which has such a value already can still be restarted. */
function refuseLosing({ spec }: Host, config: ConfigChanges): void {
  const losing = losingThreshold(readConfig(mergeConfig('', config).text))
  if (losing !== null)
    throw pointless(
      `${spec.name}: after the change ${losing.problem}; ${losing.why}`,
      again(`--config ${safeThreshold}`),
    )
}

/** Refuses timeouts that the Raft library would refuse at the start (node.md: Raft timeouts). */
function refuseTiming(
  { spec }: Host,
  { heartbeatMs, electionMs, leaseMs }: ReturnType<typeof readConfig>['raft'],
): void {
  if (leaseMs <= heartbeatMs && electionMs >= heartbeatMs && Math.min(leaseMs, heartbeatMs) >= 5) return
  throw pointless(
    `${spec.name}: with a heartbeat of ${heartbeatMs} ms, an election of ${electionMs} ms and a lease of ${leaseMs} ms the node does not start`,
    again('a lease that is not longer than the heartbeat, and an election timeout that is not shorter'),
  )
}
