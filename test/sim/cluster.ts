import { heightOf, type Signed } from './chain.ts'
import type { SimNode } from './node.ts'

/** Members count for each other only if their Raft directories have the same list. */
const listOf = ({ raft }: SimNode): string =>
  (raft?.voters ?? [])
    .map(({ id, address }) => `${id}@${address}`)
    .sort()
    .join(' ')

/** A member asks only the members of its own list for votes, and sends its blocks only to them. */
const lists = (node: SimNode, other: SimNode): boolean =>
  node === other || (node.raft?.voters ?? []).some(({ id }) => id === other.config?.raft.nodeId)

const termOf = ({ raft }: SimNode): number => raft?.term ?? 0

/** True when the log of the first has entries that the second lacks; it then does not vote for the second. */
function hasMore({ raft: one }: SimNode, { raft: other }: SimNode): boolean {
  const [own, its] = [one?.logTerm ?? 0, other?.logTerm ?? 0]
  return own > its || (own === its && (one?.height ?? 0) > (other?.height ?? 0))
}

/** How long an elected follower waits for the blocks that it lacks. */
const abdicatesMs = 5_000

/** The running members and their leader. */
export class Cluster {
  readonly members = new Set<SimNode>()
  leader: SimNode | null = null
  /** When each host's member last left. */
  readonly leftMs = new Map<string, number>()
  #electing: (() => void) | null = null

  joined(node: SimNode): void {
    this.members.add(node)
    node.host.sim.judge.joined(node)
    const { leader } = this
    if (leader !== null && lists(leader, node) && this.#sees(leader, node)) {
      // A leader that sees a newer term exits. A member with another Raft log can therefore replace a leader of new
      // members.
      if (termOf(node) > termOf(leader)) leader.loseLock()
      else this.#follow(node)
    }
    this.changed(node)
  }

  left(node: SimNode): void {
    if (!this.members.delete(node)) return
    this.leftMs.set(node.host.name, node.host.sim.timeline.now)
    if (this.leader === node) this.leader = null
    this.changed(node)
  }

  /** After a member came or left, or a link changed. */
  changed({ host: { sim } }: Pick<SimNode, 'host'>): void {
    const { leader } = this
    if (leader !== null) {
      if (!this.hasQuorum(leader))
        sim.timeline.inside(175, () => {
          if (this.leader === leader && !this.hasQuorum(leader)) leader.loseLock()
        })
      this.#followAll(leader)
      return
    }
    if (this.#electing !== null || !this.#electable().length) return
    this.#electing = sim.timeline.inside(sim.random.between(300, 1_000), () => {
      this.#electing = null
      this.#elect()
    })
  }

  hasQuorum(node: SimNode): boolean {
    const voters = node.raft?.voters.length ?? 0
    return this.#reached(node).length >= Math.floor(voters / 2) + 1
  }

  replicate(leader: SimNode, block: Signed): void {
    // Raft's state machine refuses a repeated height, and the leader does not look.
    if (block.height <= (leader.raft?.height ?? 0)) return
    leader.committed(leader, block)
    for (const node of this.#reached(leader)) if (node !== leader) node.committed(leader, block)
  }

  /** The number of member lists with a running quorum; two lists mean two clusters. */
  get quorums(): number {
    const lists = new Set([...this.members].map(listOf))
    return [...lists].filter((list) => {
      const count = [...this.members].filter((node) => !node.gone && listOf(node) === list).length
      return list !== '' && count >= Math.floor(list.split(' ').length / 2) + 1
    }).length
  }

  #sees(one: SimNode, other: SimNode): boolean {
    return one.host === other.host || one.host.reaches(other.host)
  }

  #reached(node: SimNode): SimNode[] {
    return [...this.members].filter((other) => !other.gone && lists(node, other) && this.#sees(node, other))
  }

  #followAll(leader: SimNode): void {
    for (const node of this.members)
      if (node !== leader && lists(leader, node) && this.#sees(leader, node)) this.#follow(node)
  }

  /** Votes compare Raft logs alone; the block store plays no role (node.md: First leader). */
  #electable(): SimNode[] {
    return [...this.members].filter((node) => {
      // A member that is missing in its own list starts no election.
      const isListed = node.raft?.voters.some(({ id }) => id === node.config?.raft.nodeId)
      if (node.stopping || isListed !== true) return false
      const voters = node.raft?.voters.length ?? 0
      const votes = this.#reached(node).filter((other) => lists(other, node) && !hasMore(other, node))
      return votes.length >= Math.floor(voters / 2) + 1
    })
  }

  #elect(): void {
    const candidates = this.#electable()
    if (candidates.length === 0 || this.leader !== null) return
    const [first] = candidates as [SimNode]
    const { sim } = first.host
    const elected = sim.random.pick(candidates)
    const committed = elected.raft?.height ?? 0
    const own = heightOf(elected.store)
    // A node that already follows exits when it becomes the leader at the first change
    // (node.md: Early change of leader).
    if (committed === 0 && elected.following && own > 0) {
      elected.fail('unmarshal header: signed header is nil')
      return
    }
    if (committed > 0 && own > committed) {
      elected.fail(`invalid state: local height (${own}) ahead of raft (${committed})`)
      return
    }
    // Only a follower is compared with Raft, and it can take only the last block from there.
    if (elected.following && own === committed - 1) {
      elected.applyUpTo(sim.chain.store(elected.raft?.store ?? 0))
      this.changed(elected)
      return
    }
    this.leader = elected
    elected.hears(1 + Math.max(...this.#reached(elected).map(termOf)))
    if (elected.following && own < committed) elected.host.in(abdicatesMs, () => this.#abdicate(elected))
    else elected.lead()
    this.#followAll(elected)
  }

  #abdicate(node: SimNode): void {
    if (this.leader !== node) return
    this.leader = null
    this.changed(node)
  }

  #follow(node: SimNode): void {
    if (this.leader !== null) node.hears(termOf(this.leader))
    node.follow()
    const store = this.leader?.store ?? null
    const committed = this.leader?.raft?.height ?? 0
    // A late member gets the blocks from the leader's log and over P2P.
    if (committed > 0 && node.raft !== null && this.leader !== null && this.leader !== node) {
      node.raft.height = Math.max(node.raft.height, committed)
      node.raft.store = this.leader.raft?.store ?? 0
      node.raft.first ||= this.leader.raft?.first ?? 0
      node.raft.logTerm = Math.max(node.raft.logTerm, this.leader.raft?.logTerm ?? 0)
      node.saveRaft()
      node.applyUpTo(store)
    }
  }
}
