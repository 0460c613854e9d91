import { wholeOf } from '../block.ts'
import { isObject, type Json } from '../json.ts'

/** The node's whole state, by its RPC. */
export interface ChainState {
  readonly chainId: string
  readonly initialHeight: number
  readonly lastBlockHeight: number
  /** Milliseconds since 1970; NaN before the first block. */
  readonly lastBlockTimeMs: number
  readonly daHeight: number
  /** base64: the state root after lastBlockHeight. */
  readonly appHash: string
  /** base64; '' when the node does not report it. */
  readonly nextProposerAddress: string
}

/** GetState, or undefined for another shape. */
export function stateIn({ state }: Json): ChainState | undefined {
  if (!isObject(state)) return undefined
  const initialHeight = wholeOf(state['initialHeight'])
  const lastBlockHeight = wholeOf(state['lastBlockHeight'])
  const daHeight = wholeOf(state['daHeight'])
  const chainId = state['chainId']
  if (initialHeight === undefined || lastBlockHeight === undefined || daHeight === undefined) return undefined
  if (typeof chainId !== 'string') return undefined
  return {
    chainId,
    initialHeight,
    lastBlockHeight,
    lastBlockTimeMs: Date.parse(String(state['lastBlockTime'])),
    daHeight,
    appHash: typeof state['appHash'] === 'string' ? state['appHash'] : '',
    nextProposerAddress: typeof state['nextProposerAddress'] === 'string' ? state['nextProposerAddress'] : '',
  }
}

/** GetMetadata: eight bytes, little-endian (node.md: RPC). */
export function counterIn({ value }: Json): number | undefined {
  const bytes = Buffer.from(typeof value === 'string' ? value : '', 'base64')
  return bytes.length === 8 ? Number(bytes.readBigUInt64LE()) : undefined
}

/** GetNamespace, or undefined for another shape. */
export function namespacesIn(answer: Json): { header: string; data: string } | undefined {
  const [header, data] = ['headerNamespace', 'dataNamespace'].map((name) => {
    const value = answer[name]
    const hex = typeof value === 'string' ? value.replace(/^0x/, '').toLowerCase() : ''
    return /^[0-9a-f]{58}$/.test(hex) ? hex : undefined
  })
  return header === undefined || data === undefined ? undefined : { header, data }
}

const isLoopback = (address: string) => /^\/(ip4\/127\.|ip6\/::1\/)/.test(address)

/** GetPeerInfo: one multiaddress for each P2P peer at which it may be reached; undefined for another shape. */
export function peerAddressesIn({ peers = [] }: Json): readonly string[] | undefined {
  if (!Array.isArray(peers)) return undefined
  return peers.flatMap((peer: unknown) => {
    if (!isObject(peer)) return []
    const { id, address } = peer
    if (typeof id !== 'string' || typeof address !== 'string') return []
    // Go prints it as `{ID: [ADDRESS ADDRESS]}`.
    const addresses = /\[(.*)\]/.exec(address)?.[1]?.split(' ') ?? []
    const reachable = addresses.find((one) => one.startsWith('/') && !isLoopback(one))
    return reachable === undefined ? [] : [`${reachable}/p2p/${id}`]
  })
}

/** GetNetInfo, or undefined for another shape. */
export function netInfoIn({
  netInfo,
}: Json): { peerId: string; listenAddresses: readonly string[] } | undefined {
  if (!isObject(netInfo) || typeof netInfo['id'] !== 'string') return undefined
  const listed = Array.isArray(netInfo['listenAddresses']) ? netInfo['listenAddresses'] : []
  return { peerId: netInfo['id'], listenAddresses: listed.filter((one) => typeof one === 'string') }
}
