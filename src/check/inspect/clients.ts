import { duration } from '../../base/time-words.ts'
import { clientsOfCluster } from '../../cluster/clients.ts'
import { clusterOf } from '../../cluster/found.ts'
import { clientStartOn, startFindings } from '../../evm/client-start.ts'
import { meshFindings } from '../../evm/mesh/findings.ts'
import { replayMsPerBlock } from '../../evnode/execution.ts'
import { blocks, type Finding } from '../../step/finding.ts'
import { onEach } from '../../step/run-command.ts'
import type { StepContext } from '../../step/step.ts'
import type { Roster } from '../roster.ts'
import type { MemberSettings } from '../snapshot.ts'

/**
 * The execution clients of a cluster. A node may lead although its client lacks blocks, and makes no block until the
 * client has caught up (node.md: Replay).
 */
export async function clientFindings(
  context: StepContext,
  settings: readonly MemberSettings[],
  { seats, leader }: Roster,
): Promise<Finding[]> {
  const clients = Object.fromEntries(
    settings.flatMap(({ spec, execution }) => (execution === undefined ? [] : [[spec.name, execution]])),
  )
  const [client] = Object.values(clients)
  if (client === undefined) return []
  const heights = new Map(seats.map(({ spec, height }) => [spec.name, height]))
  const { members } = clusterOf(context, { clients, blockTimeMs: 0 })
  const at = members
    .filter(({ spec }) => clients[spec.name] !== undefined)
    .map((host) => ({ host, head: heights.get(host.spec.name) ?? null }))
  const known = at.flatMap(({ head }) => head ?? [])
  if (known.length === 0) return []
  const head = Math.max(...known)
  const block = Math.max(1, Math.min(...known) - 1)
  const stands = await clientsOfCluster(context, at, { client, leader: leader ?? '', block })
  const wrong = Object.entries(stands)
    .filter(([, { why }]) => why !== '')
    .map(([name, { why, height }]) =>
      blocks(
        'client-not-following',
        name,
        why,
        height === null
          ? 'if this node led, the chain would make no block'
          : `if this node led, the chain would be down for about ${duration((head - height) * replayMsPerBlock)}`,
        `evha repair RUNBOOK ${name}`,
        `asked over its JSON-RPC; the chain is at block ${head}`,
      ),
    )
  const starts = await onEach(
    at.map(({ host }) => host),
    (host) => clientStartOn(context, host, client),
  )
  const mesh = await meshFindings({ ...context, nodes: at.map(({ host }) => host) }, client)
  return [...wrong, ...mesh, ...startFindings(starts)]
}
