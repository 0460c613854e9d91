import { copiedClientOf } from '../../../evm/client-copy/place.ts'
import { clientStartOn, startFindings } from '../../../evm/client-start.ts'
import { silence } from '../../../evm/client-state.ts'
import { compareClients } from '../../../evm/compare-clients.ts'
import { clientOn } from '../../../evm/execution.ts'
import { meshObstacles } from '../../../evm/mesh/findings.ts'
import { surveyClients } from '../../../evm/mesh/survey.ts'
import { type ExecutionClient, executionClientOf, executionFlagProblems } from '../../../evnode/execution.ts'
import { withoutLogin } from '../../../evnode/rpc/json-rpc.ts'
import { type NodeCommand, nodeCommand, type Unit } from '../../../evnode/unit/unit.ts'
import { blocks, type Finding, warns } from '../../../step-kit/finding.ts'
import { onEach } from '../../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../../step-kit/step.ts'
import { clientCopyFindings, withDonor } from './client-copy-findings.ts'
import { clientFindings, unnamedDisks } from './client-findings.ts'
import { placeFindings } from './client-place-findings.ts'
import { fullNodeFindings } from './full-node-findings.ts'
import { type ExecutionInspection, inspectExecution } from './inspect-execution.ts'
import { missingClients } from './missing-clients.ts'
import { publicSecretFindings } from './public-secret.ts'

/** Inspects one host; returns null and adds a finding when that fails. */
export type TryOn = <T>(host: Host, look: () => Promise<T>) => Promise<T | null>

/**
 * Compares the execution clients of all hosts, and checks that a full node could lead each peer's. `head` and `p2pPort`
 * are the sequencer's.
 */
export async function executionFindings(
  context: StepContext,
  unit: Unit,
  { head, p2pPort }: { readonly head: number; readonly p2pPort: number },
  tryOn: TryOn,
): Promise<Finding[]> {
  const { source, nodes } = context
  const command = commandOf(unit)
  const client = command === null ? null : executionClientOf(command)
  if (command === null || client === null)
    return nodes.filter(({ spec }) => spec.execution !== undefined).map(notEvm(source))
  const chain = { sourceClient: clientOn(source, client), head }
  const missing = await missingClients(context, context.peers, client)
  const inspections = await Promise.all(
    nodes
      .filter(({ spec }) => !missing.names.has(spec.name))
      .map((host) =>
        tryOn(host, () =>
          inspectExecution(context, host, clientOn(host, client), chain, host.spec.user ?? ''),
        ),
      ),
  )
  const fullNodes = await Promise.all(
    context.peers.map((peer) => tryOn(peer, () => fullNodeFindings(context, peer, p2pPort))),
  )
  const starts = await onEach(nodes, (host) => tryOn(host, () => clientStartOn(context, host, client)))
  const secrets = await Promise.all(
    nodes.map((host) => tryOn(host, () => publicSecretFindings(context, host, clientOn(host, client)))),
  )
  const seen = inspections.filter((look) => look !== null).map((look) => copiedOver(context, look))
  const here = seen.find(({ host }) => host === source.spec.name)
  const rules = await tryOn(source, async () =>
    compareClients(context, await surveyClients(context, client), client),
  )
  return withDonor(context, { peers: context.peers, members: [] }, client, [
    ...(rules ?? [])
      .filter(({ id }) => id === 'client-rules-differ')
      .map((one) => ({ ...one, cure: 'give each client the same chain spec, and restart it' })),
    ...(rules ?? []).filter(({ id, about }) => id === 'binary-old' || about?.includes('program')),
    ...executionFlagProblems(command).map(({ problem, why, cure }) =>
      blocks('client-flags', source.spec.name, {
        what: problem,
        why,
        cure,
        evidence: `the flags of ${source.spec.unit}`,
      }),
    ),
    ...(here === undefined ? [] : ownClient(source, here, head)),
    ...seen.flatMap((look) => clientFindings(look, here ?? null, head)),
    ...missing.findings,
    ...placeFindings(nodes, client),
    ...fullNodes.flatMap((found) => found ?? []),
    ...secrets.flatMap((found) => found ?? []),
    ...unnamedDisks(seen),
    ...startFindings(starts, blocks),
    ...(await meshObstacles(
      { ...context, nodes: [source, ...nodes.filter((host) => host !== source)] },
      client,
    )),
    ...(await clientCopyFindings(context, tryOn)).filter(({ host }) => !missing.names.has(host)),
  ])
}

/** A client that gets a copy of another one's data needs no block from before the copy. */
export const copiedOver = (
  { peers }: Pick<StepContext, 'peers'>,
  look: ExecutionInspection,
): ExecutionInspection =>
  peers.some(({ spec }) => spec.name === look.host && copiedClientOf(spec) !== null)
    ? { ...look, lost: null }
    : look

/** The client that a unit's flags name; null for a node without one, or when its command line is unclear. */
export function clientInUnit(unit: Unit): ExecutionClient | null {
  const command = commandOf(unit)
  return command === null ? null : executionClientOf(command)
}

function commandOf(unit: Unit): NodeCommand | null {
  try {
    return nodeCommand(unit)
  } catch {
    // An unclear command line is a finding of its own.
    return null
  }
}

const notEvm =
  (source: Host) =>
  ({ spec }: Host): Finding =>
    warns('client-unused', spec.name, {
      what: 'the runbook names an execution client, but the sequencer has none',
      why: 'its unit has no flag of an EVM node, so no node would use the client',
      cure: 'take `execution` out of the runbook',
      evidence: `the flags of ${source.spec.unit} on ${source.spec.name}`,
    })

/** The sequencer's client makes each of its blocks, so the two have the same head. */
const ownBehindMax = 5

/** When the sequencer's own client is silent or far from its node, the others cannot be compared with it. */
export function ownClient(source: Host, { client, head: at }: ExecutionInspection, head: number): Finding[] {
  const { name, unit } = source.spec
  const url = withoutLogin(client.ethUrl)
  if (at.kind !== 'ok')
    return [
      blocks('client-silent', name, {
        what: `its execution client at ${url} ${silence(at)}`,
        why: "the sequencer makes its blocks with it, and evha compares the peers' clients with it",
        cure: 'let it listen there (ss -ltn), or correct its address in the runbook: nodes[].execution.ethUrl',
        evidence: `eth_blockNumber at ${url} through the SSH connection of ${name}`,
      }),
    ]
  if (head - at.value <= ownBehindMax) return []
  return [
    blocks('client-not-own', name, {
      what: `its execution client at ${url} is at block ${at.value}, behind the node's ${head}`,
      why: 'a sequencer makes no block without its client, so this must be another client',
      cure: 'name the client of this node in the runbook: nodes[].execution.ethUrl',
      evidence: `the flags of ${unit}, and the head that this client reports`,
    }),
  ]
}
