import { isIP } from 'node:net'
import { type EvhaError, usage } from '../../base/errors.ts'
import { durationText } from './go-duration.ts'
import { listenAddress, peerList } from './p2p-peers.ts'
import type { ConfigChanges } from './text.ts'
import type { Timing } from './timing.ts'

/** One node of the cluster, as the others need to know it. */
export interface Member {
  /** Unique; also its name in Raft. */
  readonly nodeId: string
  /** A concrete IP address or a host name that all others resolve. */
  readonly address: string
  readonly raftPort: number
  readonly p2pPort: number
  readonly peerId: string
}

export interface RaftChangesInput {
  /** The nodeId of the configured node. */
  readonly node: string
  /**
   * All members, in the same order for every node: different lists would split the cluster for good
   * (node.md: Raft directory).
   */
  readonly members: readonly Member[]
  /** Of a new cluster. Without it the node keeps its timeouts and the size of its log, and peer ids may be unknown. */
  readonly timing?: Timing
  /**
   * The live sequencer's values, the same for all; an absent namespace would become a random one
   * (node.md: DA namespace).
   */
  readonly da?: { readonly address: string; readonly namespace: string }
  /** Absolute. */
  readonly raftDir: string
  /**
   * Absolute directory of signer.json, because a relative one depends on the working directory (node.md: Signer file).
   */
  readonly signerPath?: string
  readonly rpcAddress?: string
  /** The multiaddress to listen on; by default the member's own address and P2P port. */
  readonly p2pListen?: string
  /** The node's earlier peers outside the cluster, as multiaddresses. */
  readonly otherPeers?: readonly string[]
}

/**
 * All settings in evnode.yaml that make a node one member of the cluster, for `mergeConfig`. The three numbers are
 * those of the public guide (node.md: Raft timeouts). Throws EvhaError (usage) for settings that the node would refuse.
 */
export function raftChanges(input: RaftChangesInput): ConfigChanges {
  const { members, timing, raftDir } = input
  if (timing !== undefined) checkMembers(members)
  const self = members.find(({ nodeId }) => nodeId === input.node)
  if (self === undefined) throw refused(`${input.node} is not among the members`)
  if (!raftDir.startsWith('/')) throw refused(`raft_dir ${raftDir} is not absolute`)
  const others = members.filter((member) => member !== self)
  return {
    'node.aggregator': true,
    'raft.enable': true,
    'raft.node_id': self.nodeId,
    'raft.raft_addr': raftAddress(self),
    'raft.raft_dir': raftDir,
    'raft.peers': others.map((member) => `${member.nodeId}@${raftAddress(member)}`).join(','),
    ...(timing && {
      'raft.snap_count': 3,
      ...timingSettings(timing),
      'raft.snapshot_threshold': 5000,
      'raft.trailing_logs': 18000,
    }),
    'p2p.listen_address': input.p2pListen ?? listenAddress(self.address, self.p2pPort),
    ...peerList(others, input.otherPeers ?? []),
    ...(input.da === undefined ? {} : { 'da.address': input.da.address, 'da.namespace': input.da.namespace }),
    ...(input.rpcAddress === undefined ? {} : { 'rpc.address': input.rpcAddress }),
    ...(input.signerPath === undefined ? {} : { 'signer.signer_path': absolute(input.signerPath) }),
  }
}

/** The settings from which a node makes a new Raft directory: the list of members, and the place. */
export const listKeys = ['raft.peers', 'raft.raft_dir'] as const

/** The other members for one node's configuration, each as `id@host:port`. */
export const memberList = (nodeId: string, members: readonly string[]): ConfigChanges => ({
  'raft.peers': members.filter((one) => !one.startsWith(`${nodeId}@`)).join(','),
})

export const raftDirAt = ({ raftDir }: Pick<RaftChangesInput, 'raftDir'>): ConfigChanges => ({
  'raft.raft_dir': raftDir,
})

/** The name under which the node votes. */
export const named = (nodeId: string): ConfigChanges => ({ 'raft.node_id': nodeId })

/** Makes a node without Raft. */
export const withoutRaft: ConfigChanges = { 'raft.enable': false }

/** Makes a member the single sequencer. */
export const asSingle = (p2pPeers: readonly string[]): ConfigChanges => ({
  ...withoutRaft,
  'p2p.peers': p2pPeers.join(','),
})

/** The four timeouts as the node's settings. */
export function timingSettings(timing: Timing): Readonly<Record<string, string>> {
  return {
    'raft.send_timeout': durationText(timing.sendMs),
    'raft.heartbeat_timeout': durationText(timing.heartbeatMs),
    'raft.leader_lease_timeout': durationText(timing.leaseMs),
    'raft.election_timeout': durationText(timing.electionMs),
  }
}

/**
 * host:port of a member's Raft listener. The node binds and advertises the same address, so it must be concrete
 * (node.md: Raft address).
 */
export function raftAddress({ address, raftPort }: Pick<Member, 'address' | 'raftPort'>): string {
  return isIP(address) === 6 ? `[${address}]:${raftPort}` : `${address}:${raftPort}`
}

function absolute(path: string): string {
  if (!path.startsWith('/')) throw refused(`signer_path ${path} is not absolute`)
  return path
}

function checkMembers(members: readonly Member[]): void {
  for (const { nodeId, address, raftPort, p2pPort, peerId } of members) {
    if (!/^[^\s,@]+$/.test(nodeId)) throw refused(`${JSON.stringify(nodeId)} cannot be a node id`)
    if (!concrete(address)) {
      throw refused(
        `${nodeId}: ${JSON.stringify(address)} is not an address that other nodes can reach, and the node refuses to advertise it`,
      )
    }
    for (const port of [raftPort, p2pPort]) {
      if (!Number.isInteger(port) || port < 1 || port > 65535)
        throw refused(`${nodeId}: ${port} is not a port`)
    }
    if (!/^[1-9A-HJ-NP-Za-km-z]{40,60}$/.test(peerId)) throw refused(`${nodeId}: ${peerId} is not a peer id`)
  }
  const distinct = (what: string, keys: readonly string[]) => {
    const twice = keys.find((key, index) => keys.indexOf(key) !== index)
    if (twice !== undefined) throw refused(`two members have the ${what} ${twice}`)
  }
  distinct(
    'node id',
    members.map(({ nodeId }) => nodeId),
  )
  distinct('Raft address', members.map(raftAddress))
  distinct(
    'peer id',
    members.map(({ peerId }) => peerId),
  )
}

/** False for every spelling of "all interfaces". */
function concrete(address: string): boolean {
  const version = isIP(address)
  if (version === 4) return !/^0+(\.0+)*$/.test(address)
  if (version === 6) return /[1-9a-f]/i.test(address.replace(/^::ffff:(?=0)/i, ''))
  return /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/i.test(address) && !/^[\d.]+$/.test(address)
}

function refused(why: string): EvhaError {
  return usage(`the cluster cannot be configured: ${why}`, 'fix the nodes in the runbook')
}

/** Makes any node one member of three whose peers do not exist. It opens its key and its store, and can never sign. */
export const withoutQuorum = (own: Pick<Member, 'address' | 'raftPort'>, raftDir: string): ConfigChanges => ({
  'raft.enable': true,
  'raft.node_id': 'trial',
  'raft.raft_addr': raftAddress(own),
  'raft.raft_dir': raftDir,
  'raft.peers': [1, 2].map((raftPort) => `nobody-${raftPort}@${raftAddress({ ...own, raftPort })}`).join(),
})

export const withKeyIn = (dir: string): ConfigChanges => ({ 'signer.signer_path': dir })
