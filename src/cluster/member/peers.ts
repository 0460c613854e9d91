// Whom the members of a running cluster must list as P2P peers, and whom no longer.
import { type ConfigChanges, defaultP2pPort, readConfig } from '../../evnode/config/config.ts'
import { inPlaceOfMembers, outsideOf, peerIn, peerList } from '../../evnode/config/p2p-peers.ts'
import type { Member } from '../../evnode/config/raft-changes.ts'
import { readNodeKeyPublic } from '../../host/install-identity.ts'
import { isOpen } from '../../host/links.ts'
import { allMembers, peerIdsOf } from '../../host/members.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { onEach, orNull } from '../../step-kit/run-command.ts'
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

/**
 * What a replacement by an earlier release has left in these members' lists. No host has a record of former members, so
 * an entry counts when it has a member's place and does not answer. `addresses`: those of all members.
 */
export async function formerPeers(
  context: NodesContext,
  hosts: readonly Host[],
  listOn: (host: Host) => readonly string[],
  addresses = context.runbook.nodes.map(({ address }) => address),
): Promise<string[]> {
  const silent = hosts.flatMap((host) => {
    const others = addresses.toSpliced(addresses.indexOf(host.spec.address), 1)
    return inPlaceOfMembers(listOn(host), others)
      .filter((entry) => !context.runbook.p2p.fullNodes.includes(entry))
      .map(async (entry) => {
        const { address, p2pPort: port } = peerIn(entry)
        return (await orNull(context, () => isOpen(context, host, { host: address, port }))) === false
          ? [entry]
          : []
      })
  })
  return [...new Set((await Promise.all(silent)).flat())]
}
