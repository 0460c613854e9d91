import { advice, thenResume } from '../../../base/advice.ts'
import { EvhaError } from '../../../base/errors.ts'
import type { Gossip, PoolsFact } from '../../../evm/mesh/facts.ts'
import { watchGossip } from '../../../evm/mesh/gossip.ts'
import { flawsOf, makeMesh, notesOf } from '../../../evm/mesh/mesh.ts'
import { namesOf } from '../../../evm/mesh/pairs.ts'
import type { GateEvidence } from '../../../step-kit/facts.ts'
import type { MigrationContext } from '../facts.ts'

/**
 * Connects the execution clients so that they share their transaction pools, and proves it. It must follow the warm-up, because a client ignores its
 * peers' transactions until its first block (node.md: Transaction pool). Empty on a chain without such clients.
 * `before` is the result of the last time.
 */
export async function joinPools(
  context: MigrationContext,
  before?: PoolsFact,
): Promise<{ readonly mesh?: PoolsFact }> {
  const { source, runbook, facts } = context
  const client = facts.check?.execution
  if (client === undefined) return {}
  // A gate that is refreshed does not wait again for what it has waited for.
  const nodes = [source, ...context.nodes.filter((host) => host !== source)]
  const waits = before?.isComplete === false ? 'short' : 'long'
  const mesh = await makeMesh({ ...context, nodes }, client, { waits })
  const isComplete = mesh.gaps.length === 0
  const known = mesh.isNew || before?.gossip?.deaf.length !== 0 ? undefined : before.gossip
  const gossip = isComplete ? (known ?? (await watchGossip(context, mesh.clients))) : undefined
  const deaf = deafInWords(gossip)
  const [loss, ...cures] = isComplete ? deaf : flawsOf(mesh)
  if (loss !== undefined && runbook.traffic.isAsked)
    throw new EvhaError({
      kind: 'blocked',
      message: `the execution clients do not share their transaction pools: ${loss}`,
      changedAnything: 'yes',
      retryable: true,
      hint: advice`${cures.join('; ')}; ${thenResume}`,
    })
  const peers = isComplete ? `the execution clients of ${namesOf(mesh.clients)} are peers` : ''
  if (gossip !== undefined && gossip !== known) context.tell(`${peers}; ${gossip.words}`)
  if (loss !== undefined && before === undefined) context.tell(loss)
  const notes = [...deaf, ...notesOf(mesh)]
  return { mesh: { isComplete, peers, ...(gossip === undefined ? {} : { gossip }), notes } }
}

function deafInWords(gossip: Gossip | undefined): string[] {
  if (gossip === undefined || gossip.deaf.length === 0) return []
  const { deaf } = gossip
  return [
    `users' transactions do not reach the client of ${deaf.join(', ')}, and are not included while ${deaf.join(' or ')} leads`,
    'see that each client follows the chain, and that no --tx-propagation-policy or --tx-ingress-policy keeps transactions back',
  ]
}

/** The rows are shown but not bound, because peers and pools change. */
export function poolRows(mesh: PoolsFact | undefined): GateEvidence['evidence'] {
  if (mesh === undefined) return []
  return [mesh.peers, mesh.gossip?.words ?? '', ...mesh.notes]
    .filter((text) => text !== '')
    .map(
      (text, i) =>
        [i === 0 ? 'pools' : '', text.replace(/enode:\/\/[^\s;]+/g, 'ENODES (the report has them)')] as const,
    )
}
