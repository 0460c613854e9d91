import { type Advice, advice, cited, ifSo } from '../base/advice.ts'
import { blocked, EvhaError, rethrowUnless } from '../base/errors.ts'
import { refuseOversized } from '../chain/da/oversized.ts'
import { executionFact } from '../evm/execution.ts'
import { effectiveConfig } from '../evnode/config/effective.ts'
import { kmsFact } from '../evnode/config/kms.ts'
import type { ExecutionClient } from '../evnode/execution.ts'
import { readGenesis } from '../evnode/genesis.ts'
import { withoutLogin } from '../evnode/rpc/json-rpc.ts'
import { nodeCommand } from '../evnode/unit/unit.ts'
import { type Binary, inspectBinary, readBinary } from '../host/binary.ts'
import { refuseClaimedCluster } from '../host/fence/claim.ts'
import { readFile } from '../host/files/files.ts'
import { type NodeFiles, readNodeFiles } from '../host/systemd/started-node.ts'
import { isUp } from '../host/systemd/systemd.ts'
import { genesisPath } from '../host/systemd/unit-files.ts'
import { unitStateOn } from '../host/systemd/unit-state.ts'
import type { SeenChain } from '../step-kit/facts.ts'
import { runOk, until } from '../step-kit/run-command.ts'
import type { CommonContext, Host, NodesContext } from '../step-kit/step.ts'
import { type RunningCluster, waitUntilHealthy } from './healthy.ts'

/** A running cluster as its nodes report it, however it was made. Plain JSON, because it goes into the journal. */
export interface FoundCluster extends SeenChain {
  /** '' when the nodes do not report one. */
  readonly leader: string
  readonly head: number
  /** sha256 of each node's binary, by name. */
  readonly binaries: Readonly<Record<string, string>>
  /** The execution client of each node by the flags of its unit; absent on a chain without clients. */
  readonly clients?: Readonly<Record<string, ExecutionClient>>
}

/** The members of a healthy cluster are in within two seconds; a node that is being restarted by hand takes longer. */
const wholeTimeoutMs = 20_000

/**
 * Inspects a running cluster and changes nothing. Throws EvhaError 'blocked' when there is no cluster or a member is
 * missing.
 */
export async function findCluster(context: NodesContext): Promise<FoundCluster> {
  const { nodes, source } = context
  await refuseClaimedCluster(context, source)
  const looks = nodes.map((host) => inspectNode(context, host))
  // evha reports the source's failure first. If the source is a single sequencer, the others fail only because they have no node.
  await Promise.allSettled(looks)
  const own = await looks[nodes.indexOf(source)]
  if (own === undefined) throw new Error('the source is one of the nodes')
  const inspections = await Promise.all(looks)
  const chain = { ...settingsOf(own.files), ...(await chainOf(context, source)) }
  const clients = clientsIn(inspections)
  const cluster = clusterOf(context, { ...chain, ...clients })
  const { leader, head } = await waitUntilHealthy(context, cluster, { timeoutMs: wholeTimeoutMs }).catch(
    async (thrown: unknown) => {
      rethrowUnless(thrown, 'failed')
      // Such a block ends one leader after the other, and no repair helps.
      await refuseOversized(context, nodes)
      throw blocked(
        `not every node votes: ${thrown.message}`,
        advice`bring that node back first with ${cited('repair', { node: 'NODE' })}`,
      )
    },
  )
  return {
    ...chain,
    ...clients,
    leader,
    head,
    binaries: Object.fromEntries(inspections.map(({ host, binary }) => [host.spec.name, binary.sha256])),
    standIn: own.binary.version.includes('stand-in'),
  }
}

/** The members, each with the client that its own unit names, unless the runbook names another one. */
export function clusterOf(
  { nodes, quorum }: Pick<NodesContext, 'nodes' | 'quorum'>,
  found: RunningCluster['chain'] & Pick<FoundCluster, 'clients'>,
): RunningCluster {
  const members = nodes.map(({ spec, remote }) => {
    const client = found.clients?.[spec.name]
    return {
      remote,
      spec: client === undefined ? spec : { ...spec, execution: { ...client, ...spec.execution } },
    }
  })
  return { members, quorum, chain: found }
}

interface NodeInspection {
  readonly host: Host
  readonly files: NodeFiles
  readonly binary: Binary
}

async function inspectNode(context: CommonContext, host: Host): Promise<NodeInspection> {
  const { name, unit, binary } = host.spec
  const [files, about] = await Promise.all([
    readNodeFiles(context, host),
    runOk(context, host, inspectBinary(binary)),
  ])
  if (!effectiveConfig(files).raft.enable)
    throw blocked(
      `${name}: the node of ${unit} runs without Raft, so it is not a member of a cluster`,
      advice`${cited('migrate')} migrates a single sequencer to a cluster; if the other nodes are one, ${ifSo(cited('repair', { node: name }))} restores its configuration`,
    )
  refuseOtherBinary(host, files)
  return { host, files, binary: readBinary(about) }
}

export function refuseOtherBinary({ spec: { name, unit, binary } }: Host, files: NodeFiles): void {
  const started = nodeCommand(files.unit).binary
  if (started !== binary)
    throw blocked(
      `${name}: ${unit} runs ${started}, but the runbook says ${binary}`,
      'correct the runbook: node.binary',
    )
}

export function settingsOf(files: NodeFiles) {
  const { daAddress, blockTimeMs, scrapeIntervalMs, lazyMode, lazyIntervalMs, kms } = effectiveConfig(files)
  return {
    ...kmsFact(kms),
    daAddress: withoutLogin(daAddress),
    blockTimeMs,
    scrapeIntervalMs,
    ...(lazyMode ? { lazyIntervalMs } : {}),
    ...executionFact(nodeCommand(files.unit)),
  }
}

function clientsIn(inspections: readonly NodeInspection[]): Pick<FoundCluster, 'clients'> {
  const clients = inspections.flatMap(({ host, files }) => {
    const { execution } = executionFact(nodeCommand(files.unit))
    return execution === undefined ? [] : [[host.spec.name, execution] as const]
  })
  return clients.length === 0 ? {} : { clients: Object.fromEntries(clients) }
}

/** What the chain reports of itself; where a node names no proposer, the genesis does. Throws for another chain than the runbook's. */
export async function chainOf(context: NodesContext, source: Host) {
  const rpc = context.rpc(source)
  const genesis = await runOk(context, source, readFile(genesisPath(source.spec)))
  // A node closes its RPC for a moment when it is elected.
  const said = await until(context, { timeoutMs: wholeTimeoutMs, everyMs: 250 }, async () => {
    const [state, namespace] = await Promise.all([rpc.state(), rpc.namespace()])
    if (state.kind === 'ok' && namespace.kind === 'ok') return { state, namespace }
    return isUp(await unitStateOn(context, source)) ? null : 'stopped'
  })
  if (said === null || said === 'stopped')
    throw blocked(
      `${source.spec.name}: its node does not answer RPC`,
      `check that ${source.spec.unit} runs there, and that node.rpc in the runbook is right`,
    )
  const { state, namespace } = said
  if (state.value.chainId !== context.runbook.chain)
    throw blocked(
      `the live chain is ${state.value.chainId}, the runbook says ${context.runbook.chain}`,
      'give the runbook of the chain that you mean',
    )
  return {
    chainId: state.value.chainId,
    proposerAddress: state.value.nextProposerAddress || readGenesis(genesis).proposerAddress,
    daNamespace: namespace.value.header,
  }
}

/** The error for a run that can never go on: there is nothing to do, or it was asked for something impossible. */
export const pointless = (message: string, hint: Advice) =>
  new EvhaError({ kind: 'blocked', message, changedAnything: 'no', retryable: false, hint })
