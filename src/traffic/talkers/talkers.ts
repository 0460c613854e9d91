import { hostPort, isLocalhost } from '../../base/host-port.ts'
import type { NodeConfig } from '../../evnode/config/config.ts'
import { isPrivate, namedPorts } from '../../evnode/config/listeners.ts'
import { hasPort, type OpenPort } from './ports.ts'

/** An open port with its purpose; the application's ports have none. */
export interface NamedPort extends OpenPort {
  readonly purpose: string | undefined
}

export function withPurposes(ports: readonly OpenPort[], config: NodeConfig): readonly NamedPort[] {
  const named = [...namedPorts(config)]
  return ports.map((one) => ({ ...one, purpose: named.find(([port]) => hasPort(one, port))?.[1] }))
}

/** The ports at which the application may take transactions. Nobody reaches loopback in a container. */
export const intakesAmong = (ports: readonly NamedPort[]): readonly NamedPort[] =>
  ports.filter(
    ({ purpose, inside, host }) =>
      purpose === undefined && !(inside?.isPublished === false && isLocalhost(host)),
  )

/** Of several ports of the application, one that is in use, or else one that its host offers. */
export const likeliestPort = (intakes: readonly OpenPort[]): number | null =>
  (
    intakes.find(({ talkers }) => talkers.length > 0) ??
    intakes.find(({ inside }) => inside?.isPublished !== false) ??
    intakes[0]
  )?.port ?? null

/** The port as a client writes it; `address` is that of the node's host. */
export const portInWords = ({ host, port, inside }: OpenPort, address: string): string =>
  inside?.isPublished === false
    ? `port ${port} of its container`
    : hostPort(host === '*' ? address : host, port)

const shownMax = 8

export const someOf = (all: readonly string[]): string =>
  `${all.slice(0, shownMax).join(', ')}${all.length > shownMax ? ` and ${all.length - shownMax} more` : ''}`

/**
 * Who is connected, one clause for each port that has somebody. evha and the `members` use the node's own ports
 * themselves, so they do not count there.
 */
export function talkersInWords(ports: readonly NamedPort[], members: readonly string[]): readonly string[] {
  return ports.flatMap(({ purpose, port, talkers }) => {
    const others = talkers.filter(
      (one) => purpose === undefined || !(isLocalhost(one) || members.includes(one)),
    )
    return others.length === 0 ? [] : [`${purpose ?? 'application'} port ${port}: ${someOf(others)}`]
  })
}

/** A node's P2P peers as multiaddresses: those that can go into `p2p.fullNodes` unasked, and the others. */
export interface SortedPeers {
  readonly own: readonly string[]
  readonly others: readonly string[]
}

/** A runbook takes no more. */
const peersMax = 50

/**
 * A peer that hangs delays the first leader. So a peer counts as the operator's own only on a private address from
 * which it is connected now: one in a container announces an address that no other host reaches. A node on a member's
 * host may be gone after the migration.
 */
export function sortPeers(
  peers: readonly string[],
  ports: readonly OpenPort[],
  members: readonly string[],
): SortedPeers {
  const all = [...new Set(peers)]
  const own = all.filter((peer) => {
    const [, ip = ''] = /^\/ip[46]\/([\da-f.:]+)\/tcp\/\d{1,5}\/p2p\/[A-Za-z0-9]{40,70}$/.exec(peer) ?? []
    return isPrivate(ip) && !members.includes(ip) && ports.some(({ talkers }) => talkers.includes(ip))
  })
  return { own: own.slice(0, peersMax), others: all.filter((one) => !own.includes(one)).slice(0, peersMax) }
}
