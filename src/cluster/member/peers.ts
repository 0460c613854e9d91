// Whom the members of a running cluster must list as P2P peers, and whom no longer.
import { type ConfigChanges, defaultP2pPort, readConfig } from '../../evnode/config/config.ts'
import { outsideOf, peerList } from '../../evnode/config/p2p-peers.ts'
import type { Member } from '../../evnode/config/raft-changes.ts'
import { readNodeKeyPublic } from '../../host/install-identity.ts'
import { allMembers, peerIdsOf } from '../../host/members.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { onEach } from '../../step-kit/run-command.ts'
import type { Host, NodesContext } from '../../step-kit/step.ts'

/** Plain JSON, because it goes into the journal. */
export interface ClusterPeers {
  readonly members: readonly Member[]
  /** The entries of `p2p.peers` that former members have left. */
  readonly former: readonly string[]
}

/** The runbook's members. Only those on these hosts have a peer id. */
export async function readMembers(context: NodesContext, hosts: readonly Host[]): Promise<Member[]> {
  const [keys, configs] = await Promise.all([
    onEach(hosts, (host) => readNodeKeyPublic(context, host)),
    onEach(hosts, (host) => configOn(context, host)),
  ])
  const peerIds = peerIdsOf(Object.fromEntries(Object.entries(keys).filter(([, key]) => key !== '')))
  return allMembers(context.runbook, peerIds, ({ name }) => configs[name]?.p2pPort ?? defaultP2pPort)
}

/** A member's `p2p.peers` as a migration would write it, with the outside peers that its evnode.yaml has. */
export function peersAgain(
  { runbook }: NodesContext,
  { spec }: Host,
  configText: string,
  { members, former }: ClusterPeers,
): ConfigChanges {
  const kept = readConfig(configText).p2pPeers.filter((entry) => !former.includes(entry))
  return peerList(
    members.filter(({ nodeId }) => nodeId !== spec.name),
    [...outsideOf(kept, members), ...runbook.p2p.fullNodes],
  )
}
