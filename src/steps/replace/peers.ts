import { splitMember } from '../../base/host-port.ts'
import { Secret } from '../../base/secret.ts'
import { type ClusterPeers, formerPeers, peersAgain, readMembers } from '../../cluster/member/peers.ts'
import { mergeConfig } from '../../evnode/config/config.ts'
import { outsideOf, peerIn } from '../../evnode/config/p2p-peers.ts'
import { readSecretFile } from '../../host/files/files.ts'
import { installInOrder } from '../../host/files/install-file.ts'
import { serviceUser } from '../../host/service-user.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { configPath } from '../../host/systemd/unit-files.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import { fact, type Host } from '../../step-kit/step.ts'
import { hostsThat, type ReplaceContext } from './switch/sides.ts'

/** Lists the new cluster on each host that comes. That needs every node key. The members that stay get it with the switch. */
export async function listPeers(context: ReplaceContext): Promise<ClusterPeers> {
  const staying = hostsThat(context, 'stays')
  // A dry run has installed no file.
  const coming = context.dryRun ? [] : hostsThat(context, 'comes')
  const members = await readMembers(context, [...staying, ...coming])
  const { stays, leaves } = fact(context, 'check')
  const left = leaves.map((one) => splitMember(one)?.host ?? '')
  const stayers = members.filter(({ nodeId }) => stays.includes(nodeId))
  const configs = await onEach(staying, (host) => configOn(context, host))
  const listOn = ({ spec }: Host) => configs[spec.name]?.p2pPeers ?? []
  const former = [
    ...staying.flatMap((host) => firstAt(left, outsideOf(listOn(host), stayers))),
    ...(await formerPeers(context, staying, listOn, [...stayers.map(({ address }) => address), ...left])),
  ]
  const peers = { members, former: [...new Set(former)] }
  await onEach(coming, async (host) => {
    const { spec } = host
    const present = `${await runOk(context, host, readSecretFile(configPath(spec)))}\n`
    const text = new Secret(mergeConfig(present, peersAgain(context, host, present, peers)).text)
    const owner = serviceUser(context, spec)
    await installInOrder(context, host, [{ path: configPath(spec), text, mode: 0o600, owner }])
  })
  return peers
}

/** Raft does not know a leaver's P2P port. Members come first in a list, so a later entry is a full node on its host. */
const firstAt = (addresses: readonly string[], listed: readonly string[]): string[] =>
  addresses.flatMap((address) =>
    listed
      .filter((entry) => peerIn(entry).address === address)
      .slice(0, addresses.filter((one) => one === address).length),
  )
