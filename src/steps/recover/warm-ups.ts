// Before its cutover an EVM chain has a full node on each peer. They have later blocks than the copies.

import { removeFullNode } from '../../evm/warm-up/end.ts'
import { fullNodeOf, warmUpUnitPath } from '../../evm/warm-up/place.ts'
import { defaultP2pPort } from '../../evnode/config/config.ts'
import { multiaddress } from '../../evnode/config/p2p-peers.ts'
import { peerIdOfPublicKey } from '../../evnode/peer-id.ts'
import { fileExists } from '../../host/files/swap.ts'
import { readNodeKeyPublic } from '../../host/install-identity.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import { onEach } from '../../step-kit/run-command.ts'
import type { Host } from '../../step-kit/step.ts'
import type { RecoverContext } from './survey.ts'

/** Those of the hosts on which a run has left such a full node. */
export async function withWarmUp(context: RecoverContext, hosts: readonly Host[]): Promise<Host[]> {
  const has = await onEach(hosts, (host) => fileExists(context, host, warmUpUnitPath(host.spec)))
  return hosts.filter(({ spec }) => has[spec.name] === true)
}

export async function warmUpAddress(context: RecoverContext, host: Host): Promise<string> {
  const node = fullNodeOf(host)
  const [config, key] = await Promise.all([configOn(context, node), readNodeKeyPublic(context, node)])
  return multiaddress({
    address: node.spec.address,
    p2pPort: config.p2pPort ?? defaultP2pPort,
    peerId: peerIdOfPublicKey(Buffer.from(key, 'base64')),
  })
}

/** Only one node may drive an execution client. */
export async function removeWarmUps(context: RecoverContext, hosts: readonly Host[]): Promise<void> {
  await onEach(await withWarmUp(context, hosts), (host) => removeFullNode(context, host))
}
