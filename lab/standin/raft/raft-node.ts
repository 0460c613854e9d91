import { judgeCandidate } from './ballot.ts'
import { Campaign } from './campaign.ts'
import { ElectionTimer } from './election-timer.ts'
import type { EntryContent } from './entry.ts'
import { Leadership } from './leadership.ts'
import { initialConfiguration, startingElection, type Voter } from './membership.ts'
import type { AppendRequest, RaftReply, RaftRequest, SnapshotRequest, VoteRequest } from './messages.ts'
import type { RaftEvents, RaftOptions } from './raft-events.ts'
import { StateMachine } from './state-machine.ts'
import { RaftTransport } from './transport.ts'

type Role = 'follower' | 'candidate' | 'leader'

/**
 * A member of a small but real Raft: pre-vote, persistent term, vote and log, a quorum for each entry, a leader lease.
 * Votes depend on this log alone, never on the chain's store, which is the danger of a fresh cluster
 * (node.md: First leader).
 */
export class RaftNode {
  readonly #options: RaftOptions
  readonly #events: RaftEvents
  readonly #transport: RaftTransport
  readonly #timer: ElectionTimer
  #role: Role = 'follower'
  #leader: { id: string; address: string } = { id: '', address: '' }
  #leadership: Leadership | undefined
  readonly #state: StateMachine
  #closed = false

  constructor(options: RaftOptions, events: RaftEvents) {
    this.#options = options
    this.#events = events
    this.#timer = new ElectionTimer(options.timing.leaseMs)
    this.#state = new StateMachine({
      ...options,
      onCommitted: events.onCommitted.bind(events),
      onSnapshot: events.onSnapshot.bind(events),
    })
    this.#transport = new RaftTransport(options.self, options.isolated, (request) => this.#answer(request))
  }

  get isLeader(): boolean {
    return this.#role === 'leader'
  }

  get leaderId(): string {
    return this.#leader.id
  }

  get #log() {
    return this.#options.dir.log
  }

  get #stable() {
    return this.#options.dir.stable
  }

  get #voters(): readonly Voter[] {
    return this.#log.configuration.voters
  }

  /**
   * Opens the listener. From here on others reach this node, with or without a membership (node.md: Late joiner).
   * Throws NodeFailure.
   */
  async open(): Promise<void> {
    const { self, logger } = this.#options
    await this.#transport.listen()
    const { index, voters } = this.#log.configuration
    logger.of('raft-hashicorp').raft('INFO', initialConfiguration(index, voters))
    logger.info('initialized raft node', { node_id: self.id, addr: self.address, bootstrap: false })
    this.#state.open()
    this.#becomeFollower()
    this.#timer.start(() => this.#tick())
  }

  /** Joins with the directory's membership, or with `members` when it has none. Throws NodeFailure. */
  start(members: () => readonly Voter[]): void {
    const raftNode = this.#options.logger.of('raft-node')
    if (this.#log.configuration.voters.length > 0) {
      raftNode.info('raft node started with existing local state')
      return
    }
    const voters = members()
    raftNode.info('Bootstrap raft cluster')
    // Another node made contact first: the disk has a term but no membership, so this and every later start fails
    // (node.md: Late joiner).
    if (this.#options.dir.hasState)
      throw startingElection('bootstrap cluster: bootstrap only works on new clusters')
    this.#stable.set(1, '')
    this.#log.append({ index: 1, term: 1, kind: 'configuration', voters })
    raftNode.info('bootstrapped raft cluster')
  }

  /** Replicates an entry; resolves when a quorum has it, and rejects when this node stops leading before. */
  propose(content: EntryContent): Promise<void> {
    const leadership = this.#leadership
    if (leadership === undefined || this.#closed) return Promise.reject(new Error('node is not the leader'))
    const applied = this.#state.applied(this.#log.lastIndex + 1)
    leadership.append(content)
    return applied
  }

  /** Commits a barrier, however long that takes while this node leads. */
  async barrier(): Promise<void> {
    await this.propose({ kind: 'barrier' }).catch(() => {
      throw new Error('raft cluster does not have quorum')
    })
  }

  /** True once everything in the log is applied; false after the time limit. */
  async landed(timeoutMs: number): Promise<boolean> {
    const index = this.#log.lastIndex
    const untilMs = performance.now() + timeoutMs
    while (this.#state.appliedIndex < index && performance.now() < untilMs && this.isLeader && !this.#closed)
      await new Promise((resolve) => setTimeout(resolve, 5))
    return this.#state.appliedIndex >= index
  }

  /** Hands the leadership to an up-to-date member and waits until it is gone, up to the time limit. */
  async resign(timeoutMs: number): Promise<void> {
    const untilMs = performance.now() + timeoutMs
    let handedOver = false
    while (this.isLeader && performance.now() < untilMs) {
      handedOver = handedOver || (await (this.#leadership?.transfer() ?? false))
      await new Promise((resolve) => setTimeout(resolve, 5))
    }
  }

  close(): void {
    if (this.#closed) return
    this.#closed = true
    this.#timer.stop()
    this.#leadership?.end()
    this.#transport.close()
    this.#state.giveUp()
    this.#options.dir.close()
  }

  #tick(): void {
    if (this.#role === 'leader') {
      this.#leadership?.tick()
      return
    }
    if (!this.#timer.isOver) return
    const { logger, self } = this.#options
    const raft = logger.of('raft-hashicorp')
    if (!this.#voters.some(({ id }) => id === self.id)) {
      this.#timer.restart(this.#options.timing.heartbeatMs)
      return
    }
    if (this.#role === 'follower') {
      const { id, address } = this.#leader
      raft.raft(
        'WARN',
        `heartbeat timeout reached, starting election: last-leader-addr=${address} last-leader-id=${id}`,
      )
      this.#setLeader('', '')
    } else raft.raft('WARN', 'Election timeout reached, restarting election')
    this.#campaign(false)
  }

  #campaign(transfer: boolean): void {
    this.#role = 'candidate'
    this.#timer.restart(this.#options.timing.electionMs)
    const { self, timing, logger } = this.#options
    const campaign = new Campaign({
      self,
      voters: this.#voters,
      lastIndex: this.#log.lastIndex,
      lastTerm: this.#log.lastTerm,
      transfer,
      timeoutMs: timing.electionMs,
      logger: logger.of('raft-hashicorp'),
      ask: (address, request, timeoutMs) => this.#transport.ask(address, request, timeoutMs),
      stillOn: (term) => !this.#closed && this.#role === 'candidate' && this.#stable.term <= term,
      voteForSelf: (term) => this.#stable.set(term, self.id),
      sawTerm: (term) => this.#sawTerm(term),
    })
    campaign.run(this.#stable.term + 1).then(
      async (term) => {
        // Whoever reads a leader's log from the disk must find every entry in it.
        await this.#log.synced
        const isOn = !this.#closed && this.#role === 'candidate' && this.#stable.term === term
        if (term !== undefined && isOn) this.#lead(term)
      },
      () => {},
    )
  }

  #lead(term: number): void {
    const { self, timing, logger, speed } = this.#options
    const raft = logger.of('raft-hashicorp')
    this.#role = 'leader'
    this.#leader = self
    raft.raft('INFO', `entering leader state: leader="Node at ${self.address} [Leader]"`)
    this.#leadership = new Leadership({
      self,
      voters: this.#voters,
      term,
      log: this.#log,
      clock: this.#timer.clock,
      timing,
      speed,
      logger: raft,
      ask: (address, request, timeoutMs) => this.#transport.ask(address, request, timeoutMs),
      commitIndex: () => this.#state.commitIndex,
      commit: (index) => this.#state.commitTo(index),
      stepDown: (seen) => this.#stepDown(seen),
    })
    logger.info('Raft leader changed notification')
    this.#leadership.append({ kind: 'noop' })
    this.#events.onLeading(true)
  }

  #sawTerm(term: number): void {
    if (term > this.#stable.term) this.#stepDown(term)
  }

  /** Becomes a follower in the seen term. */
  #stepDown(term: number): void {
    const led = this.#role === 'leader'
    if (term > this.#stable.term) this.#stable.set(term, '')
    this.#leadership?.end()
    this.#leadership = undefined
    const wasFollower = this.#role === 'follower'
    this.#role = 'follower'
    if (led) this.#setLeader('', '')
    if (!wasFollower) this.#becomeFollower()
    if (!led) return
    this.#state.giveUp()
    this.#events.onLeading(false)
  }

  #becomeFollower(): void {
    const { self, timing, logger } = this.#options
    const { id, address } = this.#leader
    this.#timer.restart(timing.heartbeatMs)
    logger
      .of('raft-hashicorp')
      .raft(
        'INFO',
        `entering follower state: follower="Node at ${self.address} [Follower]" leader-address=${address} leader-id=${id}`,
      )
  }

  #setLeader(id: string, address: string): void {
    if (this.#leader.id !== id) this.#leader = { id, address }
  }

  #answer(request: RaftRequest): Promise<RaftReply> | RaftReply {
    if (this.#closed) return this.#reply(false)
    switch (request.type) {
      case 'vote':
        return this.#reply(this.#grants(request))
      case 'append':
        return this.#takeEntries(request)
      case 'snapshot':
        return this.#takeSnapshot(request)
      case 'timeoutNow':
        if (this.isLeader) return this.#reply(false)
        this.#setLeader('', '')
        this.#campaign(true)
        return this.#reply(true)
    }
  }

  #reply(ok: boolean): RaftReply {
    return { term: this.#stable.term, ok, lastIndex: this.#log.lastIndex }
  }

  #grants(request: VoteRequest): boolean {
    const { pre, term } = request
    const { id: candidate, address } = request.from
    const { log } = this.#options.dir
    const { id: leader, address: leaderAddress } = this.#leader
    const { term: ownTerm, votedFor } = this.#stable
    const { lastIndex, lastTerm } = log
    const own = { term: ownTerm, votedFor, lastIndex, lastTerm, leader, voters: this.#voters }
    const vote = judgeCandidate(request, own)
    if (vote === 'hasLeader') {
      const what = pre ? 'pre-vote' : 'vote'
      this.#options.logger
        .of('raft-hashicorp')
        .raft(
          'WARN',
          `rejecting ${what} request since we have a leader: from=${address} leader=${leaderAddress} leader-id=${leader}`,
        )
      return false
    }
    // A newer term counts even when its candidate does not get the vote.
    if (!pre) this.#sawTerm(term)
    if (vote !== 'granted' || pre) return vote === 'granted'
    this.#stable.set(term, candidate)
    this.#timer.restart(this.#options.timing.heartbeatMs)
    return true
  }

  /** Handles every leader's message: its term counts, and the election timeout restarts. False for an old leader. */
  #hearLeader(term: number, { id, address }: Voter): boolean {
    if (term < this.#stable.term) return false
    if (term > this.#stable.term || this.#role !== 'follower') this.#stepDown(term)
    this.#setLeader(id, address)
    this.#timer.restart(this.#options.timing.heartbeatMs)
    return true
  }

  async #takeEntries({
    term,
    from,
    prevIndex,
    prevTerm,
    entries,
    commit,
  }: AppendRequest): Promise<RaftReply> {
    // This message may have ended this node's own leadership and process; it then accepts no entries.
    if (!this.#hearLeader(term, from) || this.#closed) return this.#reply(false)
    if (prevIndex === 0 && entries.length === 0 && commit === 0) return this.#reply(true)
    if (!this.#log.accept(prevIndex, prevTerm, entries)) return this.#reply(false)
    // The Raft library believes a commit index up to the end of the own log, whatever place the request names.
    const committed = Math.min(commit, this.#log.lastIndex)
    await this.#log.synced
    if (this.#closed) return this.#reply(false)
    this.#state.commitTo(committed)
    return this.#reply(true)
  }

  #takeSnapshot({ term, from, snapshot }: SnapshotRequest): RaftReply {
    const ok = this.#hearLeader(term, from) && !this.#closed
    if (ok) this.#state.install(snapshot)
    return this.#reply(ok)
  }
}
