import { textOf } from '../failure.ts'
import type { Logger } from '../logger.ts'
import type { RaftLog } from './disk/raft-log.ts'
import type { EntryContent } from './entry.ts'
import { quorumOf, shown, type Voter } from './membership.ts'
import type { AppendRequest, Ask } from './messages.ts'
import type { RaftTiming } from './raft-settings.ts'
import { Replica } from './replica.ts'
import type { SteadyClock } from './steady-clock.ts'

/** The data and callbacks that a leader needs from its node. */
export interface LeaderContext {
  readonly self: Voter
  readonly voters: readonly Voter[]
  readonly term: number
  readonly log: RaftLog
  readonly clock: SteadyClock
  readonly timing: RaftTiming
  readonly speed: number
  readonly logger: Logger
  readonly ask: Ask
  readonly commitIndex: () => number
  /** Called when a quorum has everything up to this index. */
  readonly commit: (index: number) => void
  /** Called when another term was seen, or the quorum is lost. */
  readonly stepDown: (term: number) => void
}

const entriesPerRequest = 64
/** How many heartbeats fit in a heartbeat timeout, as in the Raft library. */
const beatsPerTimeout = 10
const beatsOnTheWayMax = 3
/** The real node's time limit for an answer. */
const answerMs = 10_000

/** One term of leading: heartbeats, replication, lease. */
export class Leadership {
  readonly #context: LeaderContext
  readonly #replicas: readonly Replica[]
  readonly #beatMs: number
  /** The last index of this term on this node's own disk. */
  #syncedIndex = 0
  /** The commit index that members must learn. A barrier's can wait for the next entry, which halves the requests. */
  #announced = 0
  #ended = false

  constructor(context: LeaderContext) {
    this.#context = context
    const { voters, self, log, clock, timing } = context
    this.#beatMs = Math.max(10, timing.heartbeatMs / beatsPerTimeout)
    this.#replicas = voters
      .filter(({ id }) => id !== self.id)
      .map((voter) => new Replica(voter, log.lastIndex + 1, clock.nowMs))
    for (const { voter } of this.#replicas)
      context.logger.raft('INFO', `added peer, starting replication: peer=${voter.id}`)
  }

  /** Appends to this node's log and sends the entry to the others; `commit` is called when it is committed. */
  append(content: EntryContent): void {
    const { log, term } = this.#context
    const index = log.lastIndex + 1
    log.append({ index, term, ...content })
    for (const replica of this.#replicas) this.#replicate(replica)
    // A disk that fails ends the process.
    void log.synced.then(() => {
      this.#syncedIndex = Math.max(this.#syncedIndex, index)
      this.#countCommit()
    })
  }

  /** Called once a tick: sends due heartbeats and waiting entries, and checks the lease. */
  tick(): void {
    const { clock } = this.#context
    for (const replica of this.#replicas) {
      if (clock.nowMs >= replica.beatDueMs && replica.beatsOnTheWay < beatsOnTheWayMax)
        void this.#beat(replica)
      this.#replicate(replica)
    }
    this.#checkLease()
  }

  /** Hands over to the member with the longest log. False when none accepts. */
  async transfer(): Promise<boolean> {
    const { log, self, timing, ask } = this.#context
    const best = [...this.#replicas].sort((a, b) => b.matchIndex - a.matchIndex)[0]
    if (best === undefined || best.matchIndex < log.lastIndex) return false
    try {
      await ask(best.voter.address, { type: 'timeoutNow', from: self }, timing.electionMs)
      return true
    } catch {
      return false
    }
  }

  end(): void {
    this.#ended = true
  }

  async #beat(replica: Replica): Promise<void> {
    const { term, self, clock, timing, ask, logger } = this.#context
    const { voter } = replica
    const beat: AppendRequest = {
      type: 'append',
      from: self,
      term,
      prevIndex: 0,
      prevTerm: 0,
      entries: [],
      commit: 0,
    }
    replica.beatDueMs = clock.nowMs + this.#beatMs
    replica.beatsOnTheWay += 1
    try {
      const reply = await ask(voter.address, beat, timing.electionMs)
      if (this.#ended) return
      if (reply.term > term) return this.#context.stepDown(reply.term)
      replica.heardBeat(clock.nowMs)
    } catch (thrown) {
      if (this.#ended) return
      const backoffMs = replica.missedBeat(clock.nowMs, timing.heartbeatMs / 2)
      logger.raft(
        'ERROR',
        `failed to heartbeat to: peer=${voter.address} backoff time=${Math.round(backoffMs)}ms error="${textOf(thrown)}"`,
      )
    } finally {
      replica.beatsOnTheWay -= 1
    }
  }

  /**
   * Sends a member's missing entries, one request at a time, and the commit index, so that the member learns it at
   * once.
   */
  #replicate(replica: Replica): void {
    const { log, clock } = this.#context
    const behind =
      replica.nextIndex <= log.lastIndex ||
      replica.knownCommit < Math.min(this.#announced, replica.matchIndex)
    if (this.#ended || replica.sending || !behind || clock.nowMs < replica.sendDueMs) return
    replica.sending = true
    this.#send(replica).then(
      () => {
        replica.sending = false
        replica.sent()
        this.#replicate(replica)
      },
      (thrown: unknown) => {
        replica.sending = false
        if (this.#ended) return
        replica.failed(clock.nowMs, this.#context.speed)
        this.#context.logger.raft(
          'ERROR',
          `failed to appendEntries to: peer="${shown(replica.voter)}" error="${textOf(thrown)}"`,
        )
      },
    )
  }

  async #send(replica: Replica): Promise<void> {
    const { log, term, self, ask, commitIndex, clock, logger } = this.#context
    const prevIndex = replica.nextIndex - 1
    const prevTerm = log.termAt(prevIndex)
    const entries = log.from(replica.nextIndex, entriesPerRequest)
    const areGone = entries.length === 0 && prevIndex < log.lastIndex
    if (prevTerm === undefined || areGone) return this.#sendSnapshot(replica)
    const commit = commitIndex()
    const request: AppendRequest = {
      type: 'append',
      from: self,
      term,
      prevIndex,
      prevTerm,
      entries,
      commit,
    }
    const reply = await ask(replica.voter.address, request, answerMs)
    if (this.#ended) return
    if (reply.term > term) return this.#context.stepDown(reply.term)
    replica.contactMs = clock.nowMs
    if (!reply.ok) {
      replica.nextIndex = Math.max(1, Math.min(prevIndex, reply.lastIndex + 1))
      logger.raft(
        'WARN',
        `appendEntries rejected, sending older logs: peer="${shown(replica.voter)}" next=${replica.nextIndex}`,
      )
      return
    }
    if (!replica.pipelining) {
      replica.pipelining = true
      logger.raft('INFO', `pipelining replication: peer="${shown(replica.voter)}"`)
    }
    replica.matchIndex = prevIndex + entries.length
    replica.nextIndex = replica.matchIndex + 1
    replica.knownCommit = Math.min(commit, replica.matchIndex)
    this.#countCommit()
  }

  async #sendSnapshot(replica: Replica): Promise<void> {
    const { log, term, self, ask, stepDown } = this.#context
    const { snapshot } = log
    const request = { type: 'snapshot', from: self, term, snapshot } as const
    const reply = await ask(replica.voter.address, request, answerMs)
    if (this.#ended) return
    if (reply.term > term) return stepDown(reply.term)
    replica.matchIndex = snapshot.index
    replica.nextIndex = snapshot.index + 1
  }

  /**
   * An index is committed when a quorum with this node has it and it is from this term; all earlier ones are committed
   * with it.
   */
  #countCommit(): void {
    const { log, voters, term, commit, commitIndex } = this.#context
    if (this.#ended) return
    const matches = [log.lastIndex, ...this.#replicas.map(({ matchIndex }) => matchIndex)].sort(
      (a, b) => b - a,
    )
    const index = Math.min(this.#syncedIndex, matches[quorumOf(voters) - 1] ?? 0)
    if (index <= commitIndex() || log.termAt(index) !== term) return
    if (index > commitIndex() + 1 || log.entry(index)?.kind !== 'barrier') this.#announced = index
    commit(index)
    for (const replica of this.#replicas) this.#replicate(replica)
  }

  #checkLease(): void {
    const { voters, timing, clock, logger, stepDown, term } = this.#context
    let inContact = 1
    for (const replica of this.#replicas) {
      const silentMs = clock.nowMs - replica.contactMs
      if (silentMs <= timing.leaseMs) inContact += 1
      else if (replica.toBeToldOf(clock.nowMs))
        logger.raft('WARN', `failed to contact: server-id=${replica.voter.id} time=${silentMs.toFixed(3)}ms`)
    }
    if (inContact >= quorumOf(voters)) return
    logger.raft('WARN', 'failed to contact quorum of nodes, stepping down')
    stepDown(term)
  }
}
