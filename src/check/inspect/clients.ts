import { evha } from '../../base/advice.ts'
import { duration } from '../../base/time-words.ts'
import { clientsOfCluster } from '../../cluster/clients.ts'
import { clusterOf } from '../../cluster/found.ts'
import { damageOfClient } from '../../evm/client-damage.ts'
import { stoppedFullNodes, stuckSenders } from '../../evm/client-progress.ts'
import { findClientPlace } from '../../evm/client-service.ts'
import { clientStartOn, startFindings } from '../../evm/client-start.ts'
import { compareClients } from '../../evm/compare-clients.ts'
import { clientOn } from '../../evm/execution.ts'
import { meshFindings } from '../../evm/mesh/findings.ts'
import { type MeshClient, surveyClients } from '../../evm/mesh/survey.ts'
import { type ExecutionClient, replayMsPerBlock } from '../../evnode/execution.ts'
import { blocks, type Finding } from '../../step-kit/finding.ts'
import { onEach, orNull } from '../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import { publicSecretFindings } from '../preflight/clients/public-secret.ts'
import type { Roster } from '../roster.ts'
import { cannotStartAgain } from '../rules/outcomes.ts'
import type { MemberSettings } from '../snapshot.ts'

/**
 * The execution clients of a cluster. A node may lead although its client lacks blocks, and makes no block until the
 * client has caught up (node.md: Replay).
 */
export async function clientFindings(
  context: StepContext,
  settings: readonly MemberSettings[],
  roster: Roster,
): Promise<Finding[]> {
  const { seats, leader, voting, quorum } = roster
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
  const here = { ...context, nodes: at.map(({ host }) => host) }
  const all = await surveyClients(here, client)
  const compared = await compareClients(context, all, client)
  const known = at.flatMap(({ head }) => head ?? [])
  // `repair` needs a quorum, and a client is only behind if its node runs.
  if (voting.length < quorum || known.length === 0)
    return [...compared, ...(await silentClients(context, all, client))]
  const head = Math.max(...known)
  const block = Math.max(1, Math.min(...known) - 1)
  const stands = await clientsOfCluster(context, at, { client, leader: leader ?? '', block })
  const wrong = Object.entries(stands)
    .filter(([, { why }]) => why !== '')
    .map(([name, { why, height }]) =>
      blocks('client-not-following', name, {
        what: why,
        why:
          height === null
            ? 'if this node became the leader, the chain would make no block'
            : `if this node became the leader, the chain would be down for about ${duration((head - height) * replayMsPerBlock)}`,
        cure: evha('repair', { node: name }),
        evidence: `the answer of its JSON-RPC; the chain is at block ${head}`,
      }),
    )
  const starts = await onEach(
    at.map(({ host }) => host),
    (host) => clientStartOn(context, host, client),
  )
  const following = here.nodes.filter(({ spec }) => !wrong.some(({ host }) => host === spec.name))
  const [mesh, stopped, ...ofHosts] = await Promise.all([
    meshFindings(here, client),
    stoppedFullNodes(context, all),
    ...following.map((host) => damageFindings(context, host, client, roster)),
    ...here.nodes.map((host) =>
      publicSecretFindings(context, host, clientOn(host, clients[host.spec.name] ?? client)),
    ),
  ])
  const atHead = all.filter(
    ({ name, silent }) => silent === '' && ![...wrong, ...stopped].some(({ host }) => host === name),
  )
  return [
    ...compared,
    ...wrong,
    ...ofHosts.flat(),
    ...mesh,
    ...stopped,
    ...(await stuckSenders(context, atHead)),
    ...startFindings(starts),
  ]
}

async function damageFindings(
  context: StepContext,
  host: Host,
  client: ExecutionClient,
  roster: Roster,
): Promise<Finding[]> {
  const files = await damageOfClient(context, host, client)
  return files === '' ? [] : [cannotStartAgain(host.spec.name, `its execution client's ${files}`, roster)]
}

function silentClients(
  context: StepContext,
  all: readonly MeshClient[],
  client: ExecutionClient,
): Promise<Finding[]> {
  const like = all.find(({ silent }) => silent === '')?.host
  return Promise.all(
    all
      .filter(({ silent, isMember }) => isMember && silent !== '')
      .map(async ({ host, name, silent }) => {
        const unit =
          host.spec.execution?.unit ??
          (await orNull(context, () => findClientPlace(context, host, like ?? host, client)))?.unit
        return blocks('client-silent', name, {
          what: `its execution client ${silent}`,
          why: 'its node cannot start without it',
          cure: `on ${name}: ${unit === undefined ? 'start its execution client' : `systemctl start ${unit}`}`,
          evidence: 'the answer of its JSON-RPC',
        })
      }),
  )
}
