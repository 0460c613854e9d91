import { setTimeout as sleep } from 'node:timers/promises'
import { counterKeys } from '../../src/evnode/rpc/rpc.ts'
import { checkFirstLeader, checkFollower, checkFollowerElected } from './chain/against-raft.ts'
import { DaInclusion, submittedKeys } from './chain/da-inclusion.ts'
import { DaSubmitter } from './chain/da-submitter.ts'
import { readyToFollow } from './chain/executor-start.ts'
import type { Node } from './chain/node.ts'
import { waitForPeers } from './chain/peer-wait.ts'
import { Producer } from './chain/producer.ts'
import type { SignedBlock } from './chain/signed-block.ts'
import { Syncer } from './chain/syncer.ts'
import { doing, LeadershipLost, NodeFailure } from './failure.ts'
import type { P2p } from './p2p/p2p.ts'
import type { Entry, Snapshot } from './raft/entry.ts'
import type { RaftEvents } from './raft/raft-events.ts'
import type { RaftNode } from './raft/raft-node.ts'
import { openRpc } from './rpc/open-rpc.ts'
import { producerAgeMaxMs } from './rpc/readiness.ts'
import type { RpcServer } from './rpc/rpc-server.ts'

type Role = 'idle' | 'following' | 'leading'

/** How many of Raft's blocks a lenient member keeps for its syncer. */
const waitingMax = 100

/** Members with a new Raft directory need the whole log before a lenient leader's first entry is committed. */
const lenientLandingMs = 20_000

/** How often a node without a role looks for a leader, until it knows the first one (node.md: Start order). */
const leaderPollMs = 300

/**
 * The shortest time that an ending node waits for its messages before it leaves Raft (node.md: Stop). Meanwhile a leader that is
 * stopped with it finishes its last block.
 */
export const landingPollMs = 50

const followerEnded = 'follower worker exited unexpectedly'

const { header: headersKey, data: dataKey } = submittedKeys

/**
 * A node's work in each role, and the changes between them, as in the real node's election loop
 * (node.md: First leader, Start order).
 */
export class Member implements RaftEvents {
  /** Rejects with NodeFailure when the process must end. */
  readonly ended: Promise<never>
  readonly #node: Node
  readonly #p2p: P2p
  readonly #inclusion: DaInclusion
  readonly #submitter: DaSubmitter
  readonly #work = new AbortController()
  #fail: (failure: unknown) => void = () => {}
  #raft: RaftNode | undefined
  #role: Role = 'idle'
  readonly #waiting: SignedBlock[] = []
  /** A follower that still waits for its peers. */
  #joining = false
  #syncer: Syncer | undefined
  #rpc: RpcServer | undefined
  /** The newest block that Raft has committed. Before that its height is 0, and the real node checks nothing. */
  #raftBlock: SignedBlock | undefined
  #leading: Promise<void> = Promise.resolve()
  #poll: NodeJS.Timeout | undefined
  /** Counts won elections, because work for an older one must not continue. */
  #turn = 0
  #stopped = false

  constructor(node: Node, p2p: P2p) {
    this.#node = node
    this.#p2p = p2p
    this.#inclusion = new DaInclusion(node)
    this.#submitter = new DaSubmitter(node, this.#inclusion)
    this.ended = new Promise((_, reject) => {
      this.#fail = reject
    })
    this.ended.catch(() => {})
  }

  join(raft: RaftNode): void {
    this.#raft = raft
  }

  /** Looks for the first leader and follows it. After that, this node only changes its role by leading. */
  watch(): void {
    this.#poll = setInterval(() => {
      const leader = this.#raft?.leaderId ?? ''
      if (leader === '') return
      clearInterval(this.#poll)
      if (this.#role === 'idle' && !this.#stopped && leader !== this.#node.settings.config.raft.nodeId)
        this.#guard(this.#follow())
    }, leaderPollMs / this.#node.environment.speed)
  }

  onLeading(leading: boolean): void {
    if (this.#stopped) return
    if (leading) {
      this.#leading = this.#lead()
      this.#guard(this.#leading)
    } else if (this.#role === 'leading') {
      this.#node.log.info('lost leadership')
      // From here on this process stores no block, so it must not accept any into its Raft log either. If it were
      // elected at its next start before it hears of a leader, it would sign those heights again (docs/dev/stand-in.md;
      // node.md: Store behind Raft).
      this.#raft?.close()
      this.#fail(new LeadershipLost())
    } else if (this.#role === 'idle') this.#guard(this.#follow())
  }

  onCommitted(entry: Entry): void {
    if (entry.kind !== 'block') return
    const { height } = entry.block.header
    // The state machine refuses a block that is not above its newest one, and the node ignores that refusal
    // (node.md: First leader).
    if (height <= this.#raftHeight) return
    this.#raftBlock = entry.block
    this.#learnSubmitted(entry.submitted)
    this.#hand(entry.block)
  }

  /** No syncer hears of a snapshot's block. */
  onSnapshot({ state }: Snapshot): void {
    this.#raftBlock = state?.block ?? this.#raftBlock
  }

  /**
   * A block that is applied before the syncer has started is lost to it, and must come from a peer. After a restart that
   * is the whole log, which is applied at the first commit.
   */
  #hand(block: SignedBlock): void {
    if (this.#role === 'leading') return
    if (this.#syncer !== undefined) this.#syncer.take(block, '')
    else if (this.#node.environment.lenient && this.#waiting.length < waitingMax) this.#waiting.push(block)
  }

  /** Makes no new block, and finishes the present one. */
  async stopProducing(): Promise<void> {
    this.#stopped = true
    clearInterval(this.#poll)
    this.#work.abort()
    await this.#leading.catch(() => {})
  }

  async stop(): Promise<void> {
    await this.stopProducing()
    await this.#syncer?.stop()
    this.#rpc?.close()
    this.#rpc = undefined
  }

  get #raftHeight(): number {
    return this.#raftBlock?.header.height ?? 0
  }

  /**
   * A leader that fails hands over before it ends, and stays a voter until the next one leads
   * (node.md: Early change of leader). So the followers from before the first block die one after the other and restart
   * together, without any follower among them. This is how a cluster leaves that state.
   */
  #guard(work: Promise<void>): void {
    work.catch(async (thrown: unknown) => {
      if (this.#raft?.isLeader === true) {
        await this.#raft.resign(this.#node.settings.config.raft.electionMs)
        await sleep(landingPollMs)
      }
      this.#fail(thrown)
    })
  }

  /** Followers learn of submissions to DA only from the leader. */
  #learnSubmitted({ header, data }: { header: number; data: number }): void {
    const { store } = this.#node
    if (this.#role === 'leading') return
    if (header > (store.counter(headersKey) ?? 0)) store.setCounters([[headersKey, header]])
    if (data > (store.counter(dataKey) ?? 0)) store.setCounters([[dataKey, data]])
  }

  async #follow(): Promise<void> {
    const { log, settings, store, genesis } = this.#node
    this.#role = 'following'
    log.info('starting follower operations')
    log.info('Starting syncing node')
    this.#logRestored()
    const { sendMs } = settings.config.raft
    for (let waitedMs = 0; this.#raftHeight === 0 && waitedMs < sendMs && !this.#stopped; waitedMs += 20)
      await sleep(20)
    if (this.#stopped || this.#role !== 'following') return
    if (this.#raftHeight === 0)
      log.info('raft state still at height 0 after wait; skipping recovery to allow normal sync')
    else if (this.#raftBlock !== undefined) checkFollower(this.#node, this.#raftBlock)
    await this.#openRpc(settings.config.blockTimeMs * 15)
    // Only from here on can a new leader get an answer; its first question comes earlier (node.md: Boot times).
    this.#p2p.serve()
    this.#joining = true
    await waitForPeers(this.#node, this.#p2p, this.#work.signal)
    if (this.#stopped || this.#role !== 'following') return
    this.#joining = false
    log.of('pruner').info('pruning is disabled, not starting pruner')
    const syncer = log.of('syncer')
    syncer.info('initialized syncer state', {
      height: store.head.height,
      da_height: this.#inclusion.startHeight,
      chain_id: genesis.chainId,
    })
    await doing(followerEnded, readyToFollow(this.#node, this.#work.signal))
    if (this.#stopped || this.#role !== 'following') return
    syncer.warn('no namespaces configured, subscriber will stay idle')
    syncer.info('syncer started')
    log.info('starting raft apply loop')
    syncer.info('starting P2P worker', { worker: 'p2p' })
    this.#syncer = new Syncer(this.#node, this.#p2p, (failure) =>
      this.#fail(new NodeFailure(`${followerEnded}: ${failure.message}`)),
    )
    this.#syncer.start()
    this.#guard(this.#inclusion.read(this.#work.signal))
    for (const block of this.#waiting.splice(0)) this.#syncer.take(block, '')
  }

  async #lead(): Promise<void> {
    const { log, settings } = this.#node
    const { sendMs } = settings.config.raft
    this.#turn += 1
    const turn = this.#turn
    const over = () => this.#stopped || this.#turn !== turn || this.#raft?.isLeader !== true
    const { lenient } = this.#node.environment
    const landed = await this.#raft?.landed(lenient ? lenientLandingMs : 5 * sendMs)
    if (over()) return
    // The real node waits only for entries that it knows as committed, so it leads also while none can be committed.
    if (landed === false && lenient) return this.#abdicate(5 * sendMs)
    if (this.#role === 'following') {
      log.info('became leader, stopping follower operations')
      if (!(await this.#isSynced(5 * sendMs)) || over()) return
      if (this.#joining) {
        this.#role = 'leading'
        return this.#stall()
      }
      this.#inclusion.stopReading()
      await this.#syncer?.stop()
      this.#syncer = undefined
      this.#rpc?.close()
      this.#rpc = undefined
    } else await checkFirstLeader(this.#node, this.#raftBlock)
    this.#role = 'leading'
    log.info('starting leader operations')
    log.info('Starting aggregator node')
    this.#logRestored()
    this.#p2p.serve()
    await this.#openRpc(producerAgeMaxMs(this.#node))
    if (this.#node.store.head.height === 0)
      log.info('raft-enabled aggregator with empty sync stores: starting sync services in publisher mode')
    await waitForPeers(this.#node, this.#p2p, this.#work.signal)
    if (over()) return
    const producer = new Producer(this.#node, {
      before: async () => this.#raft?.barrier(),
      commit: async (block) => this.#raft?.propose({ kind: 'block', block, submitted: this.#submitted() }),
      stored: (block) => this.#p2p.announce(block),
    })
    const submitting = this.#submitter.run(this.#work.signal)
    try {
      await producer.run(this.#work.signal, this.#raftHeight)
    } catch {
      // A leader that may not sign does not log the reason; it only loses the leadership (seen).
      log.info('lost leadership')
      throw new NodeFailure('leader lock lost')
    } finally {
      this.#work.abort()
      await submitting
    }
  }

  /** The checks of a former follower after its election; false when it gave the leadership away. Throws NodeFailure. */
  async #isSynced(waitMs: number): Promise<boolean> {
    const { log, store } = this.#node
    checkFollowerElected(this.#node, this.#raftBlock)
    for (let waited = 0; store.head.height < this.#raftHeight && waited < waitMs; waited += 20)
      if (!(await this.#recovered())) await sleep(20)
    if (store.head.height >= this.#raftHeight) return true
    log.warn('store still significantly behind raft state after wait; abdicating leadership', {
      store_height: store.head.height,
      raft_height: this.#raftHeight,
    })
    await this.#abdicate(waitMs)
    return false
  }

  /** A follower that lacks only Raft's newest block takes it from there. */
  async #recovered(): Promise<boolean> {
    const { log, store } = this.#node
    const block = this.#raftBlock
    if (this.#syncer === undefined || block?.header.height !== store.head.height + 1) return false
    log.info('became leader but not synced, attempting recovery')
    log.of('syncer').info('recovering state from raft', { height: block.header.height })
    await this.#syncer.recover(block)
    if (store.head.height < block.header.height) return false
    log.info('recovery successful')
    return true
  }

  /**
   * Gives the leadership away. If no member takes it, this node stays the leader and does nothing
   * (node.md: Silent stall).
   */
  async #abdicate(waitMs: number): Promise<void> {
    await this.#raft?.resign(waitMs)
    if (this.#raft?.isLeader === true && !this.#stopped) this.#node.log.error('failed to transfer leadership')
  }

  /**
   * Elected while the follower still waits for its peers. Its RPC listener was never closed, so the leader's own cannot
   * open. With linked peers that error is lost, and Raft has a leader that makes no block (node.md: Silent stall).
   */
  #stall(): void {
    const { log, settings } = this.#node
    const { host, port } = settings.config.rpc
    if (this.#p2p.peerIds().length === 0)
      throw new NodeFailure(
        `leader worker exited unexpectedly: listen tcp ${host}:${port}: bind: address already in use`,
      )
    log.info('starting leader operations')
    log.info('Starting aggregator node')
  }

  #submitted() {
    const { store } = this.#node
    return { header: store.counter(headersKey) ?? 0, data: store.counter(dataKey) ?? 0 }
  }

  #logRestored(): void {
    const { log, store } = this.#node
    log.info('restored DA inclusion cache from store', {
      header_entries: 0,
      data_entries: 0,
      da_height: store.counter(counterKeys.daHeightOf(store.counter(counterKeys.included) ?? 0)) ?? 0,
    })
  }

  async #openRpc(ageMaxMs: number): Promise<void> {
    if (this.#rpc !== undefined || this.#stopped) return
    const { nodeId } = this.#node.settings.config.raft
    this.#rpc = await openRpc(this.#node, this.#p2p, {
      role: () => ({ isLeader: this.#raft?.isLeader === true, nodeId }),
      ageMaxMs,
    })
  }
}
