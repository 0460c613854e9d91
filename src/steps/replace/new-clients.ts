import { clientCopyFindings, withDonor } from '../../check/preflight/clients/client-copy-findings.ts'
import { clientFindings } from '../../check/preflight/clients/client-findings.ts'
import { copiedOver } from '../../check/preflight/clients/execution-findings.ts'
import { inspectExecution } from '../../check/preflight/clients/inspect-execution.ts'
import { missingClients } from '../../check/preflight/clients/missing-clients.ts'
import type { FoundCluster } from '../../cluster/found.ts'
import { clientOn } from '../../evm/execution.ts'
import { meshObstacles } from '../../evm/mesh/findings.ts'
import { chooseCure, type Finding } from '../../step-kit/finding.ts'
import type { ClientContext } from '../../step-kit/step.ts'
import { fact, type Host } from '../../step-kit/step.ts'
import { hostsThat, type ReplaceContext } from './switch/sides.ts'

/** Problems of the new nodes' execution clients: each node needs its own client of this chain. */
export async function newClientFindings(
  context: ReplaceContext,
  coming: readonly Host[],
  { execution, head, user }: Pick<FoundCluster, 'execution' | 'head'> & { readonly user: string },
): Promise<readonly Finding[]> {
  if (execution === undefined || coming.length === 0) return []
  const { source } = context
  const chain = { sourceClient: clientOn(source, execution), head }
  const look = (host: Host) =>
    inspectExecution(context, host, clientOn(host, execution), chain, host.spec.user ?? user)
  const missing = await missingClients(context, coming, execution)
  const having = coming.filter(({ spec }) => !missing.names.has(spec.name))
  const [here, ...inspections] = await Promise.all([source, ...having].map(look))
  const scene = { ...context, peers: coming }
  const found = [
    ...inspections.flatMap((one) => clientFindings(copiedOver(scene, one), here ?? null, head)),
    ...missing.findings,
    ...(await clientCopyFindings(scene, (_, inspectRemotely) => inspectRemotely())).filter(
      ({ host }) => !missing.names.has(host),
    ),
    ...(await meshObstacles(context, execution)),
  ]
  const idle = new Set(coming.map(({ spec }) => spec.name))
  const members = context.nodes.filter((host) => !coming.includes(host))
  return (await withDonor(context, { peers: coming, members }, execution, found)).map((one) =>
    chooseCure(one, idle),
  )
}

/**
 * The new nodes as the peers of a migration's warm-up: a full node leads each client to the head while the chain runs,
 * and keeps it there until the member starts. null on a chain without clients.
 */
export function warmUpScene(context: ReplaceContext): ClientContext | null {
  const { source } = context
  const peers = hostsThat(context, 'comes')
  const check = fact(context, 'check')
  if (check.execution === undefined || peers.length === 0) return null
  return { ...context, peers, nodes: [source, ...peers], facts: { check } }
}
