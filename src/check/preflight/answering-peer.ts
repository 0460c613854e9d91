import { advice, cited } from '../../base/advice.ts'
import { type Finding, notes, warns } from '../../step-kit/finding.ts'
import { runOk, unlessUnread } from '../../step-kit/run-command.ts'
import type { NodesContext } from '../../step-kit/step.ts'
import { dockerOnly } from '../../traffic/talkers/docker-only.ts'
import { openPortsOn } from '../../traffic/talkers/ports.ts'
import { type SortedPeers, someOf, sortPeers } from '../../traffic/talkers/talkers.ts'

/** The P2P peers of the sequencer; none when the runbook names full nodes already, because the operator has chosen then. */
export async function unnamedPeers(context: NodesContext): Promise<SortedPeers> {
  const { runbook, source } = context
  const answer = runbook.p2p.fullNodes.length > 0 ? null : await context.rpc(source).peerAddresses()
  if (answer?.kind !== 'ok' || answer.value.length === 0) return { own: [], others: [] }
  const ports = await unlessUnread(() => openPortsOn(context, source))
  const hidden = await dockerOnly((command) => runOk(context, source, command), answer.value)
  return sortPeers(
    answer.value.filter((one) => !hidden.includes(one)),
    ports ?? [],
    runbook.nodes.map(({ address }) => address),
  )
}

/**
 * A full node beside the sequencer could answer the first leader, which otherwise asks again after a second. Its
 * operator learns this here, because nobody looks for it in a runbook.
 */
export async function answeringPeer(context: NodesContext): Promise<Finding[]> {
  const { own, others } = await unnamedPeers(context)
  const all = [...own, ...others]
  if (all.length === 0) return hiddenFullNodes(context)
  return [
    notes('no-full-node', context.source.spec.name, {
      what: `${all.length} P2P ${all.length === 1 ? 'peer runs' : 'peers run'} beside it, and the runbook names no full node`,
      why: 'with a full node among its peers the first leader makes its block a second earlier',
      cure:
        own.length === 0
          ? `if this is a full node of yours that keeps running, write into the runbook: p2p: { fullNodes: ["${all[0]}"] }`
          : advice`${cited('check', { fix: true })} writes those on private addresses into the runbook: p2p: { fullNodes: ${JSON.stringify(own)} }`,
      evidence: `GetPeerInfo of its RPC: ${someOf(all)}`,
    }),
  ]
}

async function hiddenFullNodes(context: NodesContext): Promise<Finding[]> {
  const { source, runbook } = context
  const hidden = await dockerOnly((command) => runOk(context, source, command), runbook.p2p.fullNodes)
  return hidden.map((peer) =>
    warns('full-node-in-docker', source.spec.name, {
      what: `the full node ${peer} can be reached only inside this host's Docker network`,
      why: 'the other members wait for it in vain when they are elected',
      cure: `publish that P2P port, and write it with ${source.spec.address} into p2p.fullNodes; or take the line out`,
      evidence: 'ip route get',
    }),
  )
}
