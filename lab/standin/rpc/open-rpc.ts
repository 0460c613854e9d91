import type { Node } from '../chain/node.ts'
import { goErrorText, NodeFailure } from '../failure.ts'
import type { P2p } from '../p2p/p2p.ts'
import { hostPortOf } from './http.ts'
import { unreadyAfter } from './readiness.ts'
import { type RoleOf, type RpcServer, startRpc } from './rpc-server.ts'

export interface OpenRpc {
  readonly role: RoleOf | undefined
  /** The greatest age of the newest block at which the node is ready. */
  readonly ageMaxMs: number
}

/**
 * Opens the node's own RPC at its configured address and logs that. A private network has no RPC, because nobody could
 * use it. Rejects with NodeFailure in the node's words when the address is taken.
 */
export async function openRpc(
  node: Node,
  p2p: P2p,
  { role, ageMaxMs }: OpenRpc,
): Promise<RpcServer | undefined> {
  const { settings, environment, log } = node
  if (environment.privateNetwork) return undefined
  const address = hostPortOf(settings.rpcAddress) ?? settings.config.rpc
  const addr = `${address.host}:${address.port}`
  const server = await startRpc({
    address,
    source: { node, peers: () => p2p.peers(), listenAddresses: p2p.listenAddresses },
    role,
    unready: unreadyAfter(node, ageMaxMs),
  }).catch((thrown: unknown) => {
    throw new NodeFailure(`listen tcp ${addr}: ${goErrorText(thrown)}`)
  })
  log.info('Started RPC server', { addr })
  return server
}
