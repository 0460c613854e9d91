// Which clients must be peers, what is in the way, and what users lose by it.

import type { Advice } from '../../base/advice.ts'
import { hostPort } from '../../base/host-port.ts'
import { networkFlags, networkSwitches, rethFiles } from '../../evnode/reth-network.ts'
import type { TrustedNodes } from '../../evnode/reth-settings.ts'
import { isOpen } from '../../host/links.ts'
import { orNull } from '../../step-kit/run-command.ts'
import type { CommonContext } from '../../step-kit/step.ts'
import type { MeshClient } from './survey.ts'

export type Pair = readonly [MeshClient, MeshClient]

export interface Obstacle {
  /** Where the cure is to be applied. */
  readonly host: string
  readonly cause: string
  readonly cure: Advice
}

/** Two clients that exchange no transactions. */
export interface Gap extends Obstacle {
  readonly pair: Pair
}

/** Every member may lead, and any one may be lost. Two full nodes need not know each other. */
export const partnersOf = (client: MeshClient, all: readonly MeshClient[]) =>
  all.filter((other) => other !== client && (other.isMember || client.isMember))

export const pairsOf = (all: readonly MeshClient[]): Pair[] =>
  all.flatMap((one, i) => partnersOf(one, all.slice(i)).map((other) => [one, other] as const))

const sees = (one: MeshClient, other: MeshClient) => one.peers.has(other.self?.id ?? '')

export const arePeers = ([one, other]: Pair) => sees(one, other) || sees(other, one)

export const isGiven = (to: MeshClient, other: MeshClient) => to.given.includes(other.self?.id ?? '')

/** The partners that a client would not dial after a restart. */
export const notKeptBy = (client: MeshClient, all: readonly MeshClient[]) =>
  partnersOf(client, all).filter(
    (other) =>
      other.self !== null &&
      !isGiven(client, other) &&
      client.settings?.own.get(other.name) !== other.self.enode,
  )

/** evha's entries for a client's reth.toml. That of a silent or unnamed host stays, unless the host is in `leavers`. */
export const entriesFor = (
  client: MeshClient,
  all: readonly MeshClient[],
  leavers: readonly string[] = [],
): TrustedNodes['own'] =>
  new Map([
    ...[...(client.settings?.own ?? [])].filter(([name]) => !leavers.includes(name)),
    ...notKeptBy(client, all).map(({ name, self }) => [name, self?.enode ?? ''] as const),
  ])

export const trustFlag = (clients: readonly MeshClient[]) =>
  `${networkFlags.trustedPeers} ${clients.flatMap(({ self }) => self?.enode ?? []).join(',')}`

export const namesOf = (clients: readonly MeshClient[], joint = ', ') =>
  clients.map(({ name }) => name).join(joint)

const allowAdmin = (name: string) =>
  `start the client of ${name} without ${networkSwitches.noIpc}, or with admin in its --http.api`

/** What keeps two clients from exchanging transactions, whatever the network does; null when nothing is known to. */
export function obstacleOf(pair: Pair): Obstacle | null {
  const [one, other] = pair
  for (const { name, silent, gossips } of pair) {
    const of = `the execution client of ${name}`
    if (silent !== '')
      return {
        host: name,
        cause: `${of} ${silent}`,
        cure: `start it, or correct execution.ethUrl of ${name}`,
      }
    if (!gossips)
      return {
        host: name,
        cause: `${of} runs with ${networkSwitches.noGossip}`,
        cure: 'start it without that flag',
      }
  }
  if (one.genesis !== other.genesis)
    return {
      host: other.name,
      cause: `the execution client of ${other.name} has a different genesis from the client of ${one.name}`,
      cure: `name the client of this chain in execution.ethUrl of ${other.name}`,
    }
  if (arePeers(pair) || dialsOf(pair).length > 0) return null
  const closed = pair.findLast(({ admin }) => admin === null) ?? other
  const { name } = closed
  const cause =
    one.admin === null && other.admin === null
      ? `neither the execution client of ${one.name} nor that of ${other.name} takes admin calls, so evha can neither see nor change their peers`
      : closed.self === null
        ? `the execution client of ${name} takes no admin calls, and evha cannot read its ${rethFiles.identity} or its port`
        : `the execution client of ${name} takes no admin calls and accepts only trusted peers (${networkSwitches.trustedOnly})`
  return { host: name, cause, cure: allowAdmin(name) }
}

/** The directions in which evha can have a pair connect; one is enough. */
const dialsOf = ([one, other]: Pair): Pair[] =>
  [[one, other] as const, [other, one] as const].filter(
    ([from, to]) =>
      from.admin !== null &&
      to.self !== null &&
      (!to.isTrustedOnly || to.admin !== null || isGiven(to, from)),
  )

export const portOf = ({ host, self }: MeshClient) => hostPort(host.spec.address, self?.port ?? 0)

/**
 * Tries the P2P ports of a pair without another obstacle. For 30 s after that a client refuses the same public address
 * (node.md: Transaction pool), so this must not come just before a dial.
 */
export async function closedPorts(context: CommonContext, pair: Pair): Promise<Obstacle | null> {
  const dials = dialsOf(pair)
  for (const [from, { host, self }] of dials) {
    const to = { host: host.spec.address, port: self?.port ?? 0 }
    if ((await orNull(context, () => isOpen(context, from.host, to))) !== false) return null
  }
  return {
    host: dials[0]?.[1].name ?? pair[1].name,
    cause: dials
      .map(([from, to]) => `${from.name} cannot reach the client of ${to.name} on ${portOf(to)}`)
      .join(', and '),
    cure: openPorts(pair),
  }
}

export const openPorts = (pair: Pair) =>
  `let one reach the other on TCP ${pair.map(portOf).join(' or ')}: check the firewall, the client's --addr, and the published ports of its container`

/** What the gaps mean for users, in one sentence. */
export function lossInWords(all: readonly MeshClient[], gaps: readonly Pick<Gap, 'pair'>[]): string {
  const isGap = (one: MeshClient, other: MeshClient) =>
    gaps.some(({ pair }) => pair.includes(one) && pair.includes(other))
  const pools: MeshClient[][] = []
  for (const first of all) {
    if (pools.flat().includes(first)) continue
    const pool = new Set([first])
    for (const one of pool) for (const other of partnersOf(one, all)) if (!isGap(one, other)) pool.add(other)
    pools.push([...pool])
  }
  if (pools.length === 1)
    return `transactions pass between ${gaps.map(({ pair }) => namesOf(pair, ' and ')).join(', ')} only through another client, and stop when that one is lost`
  // Users know the first node and the full nodes.
  return pools
    .filter((pool, i) => i === 0 || pool.some(({ isMember }) => !isMember))
    .map((pool) => {
      const members = pool.filter(({ isMember }) => isMember)
      const sent = `transactions sent to ${namesOf(pool, ' or ')}`
      return members.length === 0
        ? `${sent} reach no member`
        : `${sent} are included only while ${namesOf(members, ' or ')} leads`
    })
    .join('; ')
}

/** Gaps with the same cause count once. */
export const distinct = (gaps: readonly Gap[]): Gap[] => [
  ...new Map(gaps.map((gap) => [gap.cause, gap])).values(),
]

/** For full nodes that evha cannot reach; null when the runbook names some, and the members have no other peers. */
export function strangersInWords(all: readonly MeshClient[]): { what: string; cure: Advice } | null {
  const members = all.filter(({ isMember }) => isMember)
  // A client that has every member as a peer needs nothing.
  const asked = members.filter(({ admin }) => admin !== null)
  const strangers = new Map(
    members
      .flatMap(({ peers }) => [...peers])
      .filter(
        ([id]) => !all.some(({ self }) => self?.id === id) && !asked.every(({ peers }) => peers.has(id)),
      ),
  )
  if ((strangers.size === 0 && members.length < all.length) || members.every(({ self }) => self === null))
    return null
  const addresses = [...new Set(strangers.values())]
  const what =
    strangers.size === 0
      ? 'the runbook names no full node; one whose client knows only one member is cut off from the chain when that host fails'
      : `clients that the runbook does not name are peers of only some members (${addresses.slice(0, 5).join(', ')}${addresses.length > 5 ? ', …' : ''}); they are cut off from the chain when those hosts fail`
  return {
    what,
    cure: `name each full node in traffic.fullNodes, or start its client with ${trustFlag(members)}`,
  }
}

/** For a client whose reth.toml evha cannot write. */
export const byHand = (client: MeshClient, all: readonly MeshClient[]): Obstacle => ({
  host: client.name,
  cause: `evha cannot write the ${rethFiles.settings} of the execution client of ${client.name}, which forgets its peers at a restart`,
  cure: `start it with ${trustFlag(partnersOf(client, all))}`,
})
