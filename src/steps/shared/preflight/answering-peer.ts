import { type Finding, notes } from '../finding.ts'
import type { StepContext } from '../step.ts'

/**
 * A full node beside the sequencer could answer the first leader, which otherwise asks again after a second. Its
 * operator learns this here, because nobody looks for it in a runbook.
 */
export async function answeringPeer(context: StepContext): Promise<Finding[]> {
  const { runbook, source } = context
  if (runbook.p2p.fullNodes.length > 0) return []
  const answer = await context.rpc(source).peerAddresses()
  const [first, ...rest] = answer.kind === 'ok' ? answer.value : []
  if (first === undefined) return []
  return [
    notes(
      source.spec.name,
      `${rest.length + 1} P2P ${rest.length === 0 ? 'peer runs' : 'peers run'} beside it, and the runbook names no full node`,
      'with a full node among its peers the first leader makes its block a second earlier',
      `if this is a full node of yours that keeps running, write into the runbook: p2p: { fullNodes: ["${first}"] }`,
      'GetPeerInfo of its RPC',
    ),
  ]
}
