import { type Alone, aloneOf } from './alone.ts'
import { type Guard, guard as theGuard } from './guard.ts'
import { brokenBy } from './laws.ts'
import { blocksMax, maySign } from './members.ts'
import { Moments, nameOf } from './moments.ts'
import { eventsWith, type Happens } from './together.ts'

/** The result for a running cluster. */
export interface ClusterProof {
  readonly nodes: number
  readonly blocks: number
  readonly moments: number
  readonly moves: number
  readonly findings: readonly {
    readonly law: string
    readonly says: string
    readonly path: readonly string[]
  }[]
  readonly ok: boolean
}

const nodes = 3

/** Searches all that can happen to three members and their guards, breadth first, up to the first broken law. */
export function proveCluster(guard: Guard = theGuard): ClusterProof {
  const moments = new Moments()
  const alone: Alone[] = []
  const producing: number[] = []
  let moves = 0
  /** The moment that is examined, and the places of the member and its peer in it. */
  let from = 0
  let at = 0
  let peerAt = 0

  const happens: Happens = (says, member, peer, third, kind) => {
    moves += 1
    const to =
      moments.find(member, peer, third) ??
      moments.add([third, third, third].with(at, member).with(peerAt, peer), from, at, says)
    if (kind !== 'fault') moments.link(from, to)
  }

  function examine(): ReturnType<typeof brokenBy> {
    const member = moments.member(from, at)
    const one = moments.member(from, (at + 1) % nodes)
    const other = moments.member(from, (at + 2) % nodes)
    if (maySign(member, one, other)) producing.push(from)
    alone[member.id] ??= aloneOf(member, guard)
    const { events, elected } = alone[member.id] as Alone
    peerAt = (at + 2) % nodes
    eventsWith(member, other, one, elected, happens)
    peerAt = (at + 1) % nodes
    eventsWith(member, one, other, elected, happens)
    for (const { says, to, kind } of events) happens(says, to, one, other, kind)
    return brokenBy(member, one, other)
  }

  const result = (...findings: ClusterProof['findings']): ClusterProof => ({
    nodes,
    blocks: blocksMax,
    moments: moments.length,
    moves,
    findings,
    ok: findings.length === 0,
  })

  for (from = 0; from < moments.length; from++)
    for (at = 0; at < nodes; at++) {
      const broken = examine()
      if (broken !== null)
        return result({ law: broken.law, says: `${nameOf(at)} ${broken.says}`, path: moments.pathTo(from) })
    }
  // No law is broken, so a member that may sign has every committed block.
  const stuck = moments.firstStuck(producing)
  const says = 'a majority of the hosts is up, and the chain is down until somebody types a command'
  return stuck === -1 ? result() : result({ law: 'noComeback', says, path: moments.pathTo(stuck) })
}
