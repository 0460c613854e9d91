// A member's `p2p.peers`: first the other members, and then the peers outside the cluster.
import { isIP } from 'node:net'
import type { ConfigChanges } from './text.ts'

export interface Peer {
  readonly address: string
  readonly p2pPort: number
  /** '' when it is unknown. */
  readonly peerId: string
}

export const listenAddress = ({ address, p2pPort }: Omit<Peer, 'peerId'>): string =>
  `/${isIP(address) === 0 ? 'dns' : `ip${isIP(address)}`}/${address}/tcp/${p2pPort}`

/** A node's address for libp2p. */
export const multiaddress = (peer: Peer): string => `${listenAddress(peer)}/p2p/${peer.peerId}`

export function peerIn(entry: string): Peer {
  const [, , address = '', , port] = entry.split('/')
  return { address, p2pPort: Number(port), peerId: entry.split('/p2p/')[1] ?? '' }
}

export const isAt = (entry: string, peer: Omit<Peer, 'peerId'>): boolean =>
  peerIn(entry).address === peer.address && peerIn(entry).p2pPort === peer.p2pPort

/** Joined without spaces, because the node does not trim these entries (node.md: P2P peers). */
export function peerList(others: readonly Peer[], outside: readonly string[]): ConfigChanges {
  const known = others.filter(({ peerId }) => peerId !== '')
  const foreign = outside.filter((entry) => !known.some(({ peerId }) => peerId === peerIn(entry).peerId))
  return { 'p2p.peers': [...new Set([...known.map(multiaddress), ...foreign])].join(',') }
}

/** The entries that are not a member's. One at a member's port goes too, because it may name a node key that was lost. */
export const outsideOf = (listed: readonly string[], members: readonly Peer[]): string[] =>
  listed.filter((entry) => !members.some((member) => member.peerId !== '' && isAt(entry, member)))
