import type { Member } from '../evnode/config/raft-changes.ts'
import { type ChosenTiming, timingAsked, timingFor } from '../evnode/config/timing.ts'
import { peerIdOfPublicKey } from '../evnode/peer-id.ts'
import { hostPort } from '../runbook/address.ts'
import type { LoadedRunbook } from '../runbook/load.ts'
import type { NodeSpec } from '../runbook/node-spec.ts'

/** Every member as the node's Raft lists it, `NAME@HOST:PORT`, in runbook order. */
export const raftMembers = ({ nodes }: Pick<LoadedRunbook, 'nodes'>): string[] =>
  nodes.map((node) => `${node.name}@${hostPort(node.address, node.raftPort)}`)

/** Peer ids by node name, from public node keys in base64. */
export const peerIdsOf = (keys: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(
    Object.entries(keys).map(([name, key]) => [name, peerIdOfPublicKey(Buffer.from(key, 'base64'))]),
  )

/** The same members as each node's configuration must name them. */
export const allMembers = (
  { nodes }: Pick<LoadedRunbook, 'nodes'>,
  peerIds: Readonly<Record<string, string>>,
  p2pPortOf: (node: NodeSpec) => number,
): Member[] =>
  nodes.map((node) => ({
    nodeId: node.name,
    address: node.address,
    raftPort: node.raftPort,
    p2pPort: p2pPortOf(node),
    peerId: peerIds[node.name] ?? '',
  }))

/** Raft's timeouts: from the runbook, or from the largest round trip between two hosts. */
export const timingIn = ({ raft }: Pick<LoadedRunbook, 'raft'>, rttMaxMs: number | null): ChosenTiming =>
  raft.timing === 'auto' ? timingFor(rttMaxMs) : timingAsked(raft.timing)
