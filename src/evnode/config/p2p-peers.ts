// A member's `p2p.peers`: first the other members, and then the peers outside the cluster.
import { isIP } from 'node:net'
import type { ConfigChanges } from './text.ts'

export const peersKey = 'p2p.peers'

export interface Peer {
  readonly address: string
  readonly p2pPort: number
  /** '' when it is unknown. */
  readonly peerId: string
}

export const listenAddress = (address: string, p2pPort: number): string =>
  `/${isIP(address) === 0 ? 'dns' : `ip${isIP(address)}`}/${address}/tcp/${p2pPort}`

/** A node's address for libp2p. */
export const multiaddress = (peer: Peer): string =>
  `${listenAddress(peer.address, peer.p2pPort)}/p2p/${peer.peerId}`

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
  return { [peersKey]: [...new Set([...known.map(multiaddress), ...foreign])].join(',') }
}

/** The entries that are not a member's. One at a member's port goes too, because it may name a node key that was lost. */
export const outsideOf = (listed: readonly string[], members: readonly Peer[]): string[] =>
  listed.filter((entry) => !members.some((member) => member.peerId !== '' && isAt(entry, member)))

/**
 * The entries of a list that may be those of former members: it lacks one of the `others`, and has a stranger where evha
 * writes members. `others` are addresses.
 */
export function inPlaceOfMembers(listed: readonly string[], others: readonly string[]): string[] {
  const addresses = listed.map((entry) => peerIn(entry).address)
  if (others.every((address) => addresses.includes(address))) return []
  return listed.slice(0, others.length).filter((entry) => !others.includes(peerIn(entry).address))
}
