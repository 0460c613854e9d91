import { clientFindings, unnamedDisks } from '../../check/preflight/clients/client-findings.ts'
import { ownClient } from '../../check/preflight/clients/execution-findings.ts'
import {
  type ExecutionInspection,
  inspectExecution,
} from '../../check/preflight/clients/inspect-execution.ts'
import { clientOn } from '../../evm/execution.ts'
import { meshObstacles } from '../../evm/mesh/findings.ts'
import { drivesClient, type ExecutionClient, noFeeRecipient, usualClient } from '../../evnode/execution.ts'
import { withoutLogin } from '../../evnode/rpc/json-rpc.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { blocks, type RawFinding, tried, whereIdle } from '../../step-kit/finding.ts'
import type { NodesContext } from '../../step-kit/step.ts'

/**
 * Checks the execution clients of an EVM chain's nodes, one on each host, all at block 0 of one genesis. Each node's
 * own client is the returned one with its entry in the runbook; null for a chain without clients.
 */
export async function inspectClients(
  context: NodesContext,
  findings: RawFinding[],
): Promise<ExecutionClient | null> {
  const { nodes, source, runbook } = context
  if (!nodes.some(({ spec }) => drivesClient(spec))) return null
  const feeRecipient = runbook.newChain?.feeRecipient?.toLowerCase() ?? noFeeRecipient
  const usual = { ...usualClient, feeRecipient }
  const chain = { sourceClient: clientOn(source, usual), head: 0 }
  const inspections = await Promise.all(
    nodes.map((host) =>
      tried(findings, host, () =>
        inspectExecution(context, host, clientOn(host, usual), chain, host.spec.user ?? ''),
      ),
    ),
  )
  const seen = inspections.filter((look) => look !== null)
  const here = seen.find(({ host }) => host === source.spec.name)
  findings.push(
    ...(here === undefined ? [] : ownClient(source, here, 0)),
    ...seen.flatMap((look) => [...clientFindings(look, here ?? null, 0), ...notFresh(look)]),
    ...unnamedDisks(seen),
    ...(await meshObstacles(context, usual)),
  )
  return { ...usual, genesisHash: here?.genesis.kind === 'ok' ? here.genesis.value.hash : '' }
}

function notFresh({ host, client, head }: ExecutionInspection): RawFinding[] {
  const url = withoutLogin(client.ethUrl)
  const found: RawFinding[] = []
  if (client.jwtSecretFile === '')
    found.push(
      blocks('client-secret', host, {
        what: 'the runbook names no JWT file for its execution client',
        why: 'the node talks to its client over the Engine API, with a token made from this secret',
        cure: 'write execution.jwtSecretFile, for all nodes or for each',
        evidence: 'no execution.jwtSecretFile in the runbook',
      }),
    )
  if (head.kind === 'ok' && head.value !== 0)
    found.push(
      whereIdle(
        'make sure that nobody needs it; then stop it, empty its data directory, initialize it with the genesis file and start it',
        blocks('client-has-chain', host, {
          what: `its execution client at ${url} is at block ${head.value}, so it belongs to another chain`,
          why: 'a new chain begins at the genesis of its clients; evha removes no data',
          cure: 'name another client for this node in the runbook: nodes[].execution.ethUrl',
          evidence: `eth_blockNumber of ${url}: ${head.value}`,
        }),
      ),
    )
  return found
}

/** The client on a node's own host, for its flags. */
export const clientFor = (spec: NodeSpec, client: ExecutionClient | undefined) =>
  client === undefined ? {} : { execution: { ...client, ...spec.execution } }
