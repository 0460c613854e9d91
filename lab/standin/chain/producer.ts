import { setTimeout as sleep } from 'node:timers/promises'
import { NodeFailure, textOf } from '../failure.ts'
import { readyToProduce } from './executor-start.ts'
import { type Forced, ForcedInclusion } from './forced.ts'
import type { Node } from './node.ts'
import { reap } from './reaper.ts'
import { executableOf, type Parent, type SignedBlock, signBlock } from './signed-block.ts'

/** The steps between a signed block and the store: none for a single sequencer, the cluster's consent for a leader. */
export interface Broadcast {
  /** Called before a batch is taken, and again before it is executed and signed; rejects when no block may be made now. */
  readonly before: () => Promise<void>
  /** Resolves when the block may be stored. */
  readonly commit: (block: SignedBlock) => Promise<void>
  /** Called after the block is stored. */
  readonly stored: (block: SignedBlock) => void
}

/** Makes a block each block_time on top of the store's head until the signal aborts. */
export class Producer {
  readonly #node: Node
  readonly #broadcast: Broadcast
  readonly #forced: ForcedInclusion
  #halted = false
  /**
   * When a lazy chain makes its next block without transactions; the interval starts with the producer, or with the
   * last such block.
   */
  #lazyDueMs = 0

  constructor(node: Node, broadcast: Broadcast) {
    this.#node = node
    this.#broadcast = broadcast
    this.#forced = new ForcedInclusion(node)
  }

  /**
   * Runs until the signal, and finishes a block that it has begun. `raftHeight` is the cluster's newest block, 0
   * without one.
   */
  async run(signal: AbortSignal, raftHeight = 0): Promise<void> {
    await readyToProduce(this.#node, raftHeight, signal)
    if (!signal.aborted) await Promise.all([this.#loop(signal), reap(this.#node, signal)])
  }

  async #loop(signal: AbortSignal): Promise<void> {
    const { log, store, settings } = this.#node
    const executor = log.of('executor')
    executor.info('executor started')
    log.of('pruner').info('pruning is disabled, not starting pruner')
    log.of('reaper').info('reaper started', { idle_interval: 1000 })
    log.of('submitter').info('starting DA submission loop')
    log.of('submitter').info('starting DA inclusion processing loop')
    executor.info('starting execution loop')
    log.of('submitter').info('starting DA submission loop')
    const { blockTimeMs } = settings.config
    const sinceLastMs = this.#nowMs() - Number(BigInt(store.head.timeNs) / 1_000_000n)
    await this.#pause(Math.min(blockTimeMs, Math.max(0, blockTimeMs - sinceLastMs)), signal)
    let dueMs = performance.now() + blockTimeMs
    this.#lazyDueMs = performance.now() + settings.config.lazyIntervalMs
    while (!signal.aborted && !this.#halted) {
      await this.#pause(dueMs - performance.now(), signal)
      if (signal.aborted) break
      dueMs = performance.now() + blockTimeMs
      await this.#produce(signal)
    }
    await this.#pause(this.#halted ? Number.POSITIVE_INFINITY : 0, signal)
    executor.info('execution loop stopped')
  }

  async #produce(signal: AbortSignal): Promise<void> {
    const { queue, log, settings } = this.#node
    const executor = log.of('executor')
    const { lazyMode, lazyIntervalMs } = settings.config
    const isLazilyDue = performance.now() >= this.#lazyDueMs
    if (lazyMode && queue.isEmpty && !isLazilyDue) return
    if (isLazilyDue) this.#lazyDueMs = performance.now() + lazyIntervalMs
    if (this.#isPendingFull()) {
      executor.warn('pending limit reached, skipping block production')
      return
    }
    const forced = await this.#forced.next(signal)
    if (forced.isCatchingUp && forced.transactions.length === 0) return
    if ((await this.#mayGoOn(signal)) && !signal.aborted) await this.#make(forced, signal)
  }

  async #mayGoOn(signal: AbortSignal): Promise<boolean> {
    try {
      await this.#broadcast.before()
      return true
    } catch (thrown) {
      if (!signal.aborted)
        this.#node.log.of('executor').error('failed to produce block', { error: textOf(thrown) })
      return false
    }
  }

  async #make(forced: Forced, signal: AbortSignal): Promise<void> {
    const { store, executor: state, key, genesis, queue, log } = this.#node
    const executor = log.of('executor')
    // An unfinished block is made again with the same content; another one at its height would be a second signature.
    const begun = store.pending
    const timeNs = begun === undefined ? this.#timeNs() : BigInt(begun.timeNs)
    if (timeNs <= BigInt(store.head.timeNs)) {
      executor.error('CRITICAL: Permanent block validation error - halting block production', {
        error: "block time is not after the last block's",
      })
      this.#halted = true
      return
    }
    const parent = this.#parent()
    const transactions = begun?.transactions ?? [
      ...forced.transactions,
      ...(forced.isCatchingUp ? [] : queue.take()),
    ]
    if (begun === undefined)
      store.setPending({ height: parent.height + 1, timeNs: timeNs.toString(), transactions })
    else executor.info('using pending block', { height: begun.height })
    if (!(await this.#mayGoOn(signal))) return
    const block = signBlock({ chainId: genesis.chainId, parent, timeNs, transactions }, key)
    const before = state.executesFirst ? await this.#executed(block) : undefined
    try {
      await this.#broadcast.commit(block)
    } catch (thrown) {
      executor.error('failed to produce block', { error: textOf(thrown) })
      return
    }
    store.append(block, before ?? (await state.execute(executableOf(block))))
    queue.acknowledge()
    executor.info('produced block', { height: block.header.height, txs: transactions.length })
    this.#broadcast.stored(block)
  }

  /** A node whose blocks cannot be executed ends. */
  async #executed(block: SignedBlock): Promise<string> {
    try {
      return await this.#node.executor.execute(executableOf(block))
    } catch (thrown) {
      const error = textOf(thrown)
      this.#node.log.of('executor').error('failed to produce block', {
        error: `failed to apply block: failed to execute transactions: ${error}`,
      })
      throw new NodeFailure(
        `components started with error: node stopped due to critical execution client failure: failed to execute transactions: ${error}`,
      )
    }
  }

  #parent(): Parent {
    const { store, genesis } = this.#node
    if (store.head.height > 0) return store.head
    return { height: genesis.initialHeight - 1, hash: '', dataHash: '', appHash: store.head.appHash }
  }

  /** The first block has the genesis time, all others the clock's. */
  #timeNs(): bigint {
    const { store, genesis } = this.#node
    if (store.head.height === 0) return nsOf(genesis.startTime)
    return BigInt(this.#nowMs()) * 1_000_000n + (process.hrtime.bigint() % 1_000_000n)
  }

  /** By this host's clock. */
  #nowMs(): number {
    return Date.now() + this.#node.environment.clockOffsetMs
  }

  #isPendingFull(): boolean {
    const { store, settings } = this.#node
    const { maxPending } = settings.config
    const submitted = store.counter('last-submitted-header-height') ?? 0
    return maxPending > 0 && store.head.height - submitted >= maxPending
  }

  async #pause(ms: number, signal: AbortSignal): Promise<void> {
    // A timer is limited to 24 days.
    const bounded = Math.min(Math.max(0, ms), 2_000_000_000)
    if (bounded > 0) await sleep(bounded, undefined, { signal }).catch(() => {})
  }
}

/** Nanoseconds since 1970 for an RFC 3339 time with up to nine decimals. */
function nsOf(rfc3339: string): bigint {
  const ms = Date.parse(rfc3339)
  if (Number.isNaN(ms)) throw new NodeFailure(`failed to load genesis: start_time "${rfc3339}" is no time`)
  const digits = /\.(\d{1,9})/.exec(rfc3339)?.[1] ?? ''
  return BigInt(Math.floor(ms / 1000)) * 1_000_000_000n + BigInt(digits.padEnd(9, '0'))
}
