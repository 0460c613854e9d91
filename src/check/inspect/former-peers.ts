import { advice, cited } from '../../base/advice.ts'
import { formerPeers } from '../../cluster/member/peers.ts'
import { everyNode, type Finding, warns } from '../../step-kit/finding.ts'
import type { Host, NodesContext } from '../../step-kit/step.ts'

/** Asks no host while every member lists all others. */
export async function formerPeerFindings(
  context: NodesContext,
  listOn: (host: Host) => readonly string[],
): Promise<Finding[]> {
  const former = await formerPeers(context, context.nodes, listOn)
  if (former.length === 0) return []
  const listing = context.nodes.filter((host) => listOn(host).some((entry) => former.includes(entry)))
  return [
    warns('p2p-peers-outdated', everyNode, {
      what: `p2p.peers lacks a member, and lists what looks like a former one, on ${listing.map(({ spec }) => spec.name).join(', ')}`,
      why: 'a member that starts waits up to 30 s for peers that do not answer, and gets older blocks only from a peer',
      cure: advice`${cited('restart')} lists the members in their place; first write an entry that is your full node into p2p.fullNodes`,
      evidence: `no member, not in p2p.fullNodes, and no answer: ${former.join(', ')}`,
    }),
  ]
}
