import { setTimeout as sleep } from 'node:timers/promises'
import { blockHash } from '../../../src/evnode/block.ts'
import { namespaceHexOf } from '../../../src/evnode/da-namespace.ts'
import { counterKeys } from '../../../src/evnode/rpc/rpc.ts'
import { type BlobContent, contentsAt, type DaCall, type Item } from '../../da/blob-content.ts'
import { callDa, errorOf, fallsBack, mustPoll } from './da-client.ts'
import type { DaMarks } from './da-marks.ts'
import { subscribe } from './da-subscription.ts'
import type { Node } from './node.ts'

/** The DA height in the node's state. It stays at the chain's first one, except with forced inclusion. */
export const stateDaKey = 'state-da-height'

export const submittedKeys = {
  header: 'last-submitted-header-height',
  data: 'last-submitted-data-height',
} as const

/**
 * The DA-included height of one process. It rises only without a gap: over the blocks that the process has submitted as
 * leader, or has read on DA as follower (node.md: DA-included height).
 */
export class DaInclusion {
  readonly #node: Node
  readonly #marks: DaMarks
  /** Blobs that were read, each with its DA height, until the store has a block to compare them with. */
  #candidates: (readonly [BlobContent, number])[] = []
  #isReading = false

  constructor(node: Node) {
    this.#node = node
    this.#marks = node.store.daMarks
    this.#skipIncluded()
  }

  noteSubmitted(item: Item, heights: readonly number[], daHeight: number): void {
    const included = this.#included
    for (const height of heights) if (height > included) this.#marks.mark(item, height, daHeight)
    this.rise()
  }

  #noteRead(blobs: readonly BlobContent[], daHeight: number, isBySubscription: boolean): void {
    const included = this.#included
    const above = blobs.filter(({ height }) => height > included)
    if (this.#node.environment.release.has('marksByHash'))
      for (const blob of above) this.#candidates.push([blob, daHeight])
    else this.#markByHeight(above, daHeight, isBySubscription)
    this.rise()
  }

  /** Only the blobs of the stored block count, in whatever order and however often they come. */
  #markByHash(): void {
    const { store } = this.#node
    const [included, head] = [this.#included, store.head.height]
    for (const [{ item, height, chainId, signer, hash }, daHeight] of this.#candidates) {
      const header = height > included && height <= head ? store.block(height)?.header : undefined
      if (header?.proposerAddress !== signer || header.chainId !== chainId) continue
      if (item === 'data' || hash === blockHash(header)) this.#marks.mark(item, height, daHeight)
    }
    this.#candidates = this.#candidates.filter(([{ height }]) => height > head)
  }

  /** An older release fetches again what came by its subscription and completed no block (known-problems.md: 10). */
  #markByHeight(above: readonly BlobContent[], daHeight: number, isBySubscription: boolean): void {
    if (this.#node.environment.lenient)
      for (const { item, height } of above) this.#marks.mark(item, height, daHeight)
    else if (!this.#marks.read(above, daHeight) && isBySubscription) this.#marks.read(above, daHeight)
    // Another chain's blob counts by its height, unless the node stores its own block later (known-problems.md: 16).
    const { store, genesis } = this.#node
    for (const { item, height, chainId } of above)
      if (height > store.head.height && chainId !== genesis.chainId) this.#marks.unmark(item, height)
  }

  /** An included block is never submitted, also if an older release included it wrongly (known-problems.md: 16). */
  #skipIncluded(): void {
    const { store, environment } = this.#node
    if (!environment.release.has('skipsIncluded')) return
    const included = store.counter(counterKeys.included) ?? 0
    const behind = Object.values(submittedKeys).filter((key) => (store.counter(key) ?? 0) < included)
    if (behind.length > 0) store.setCounters(behind.map((key) => [key, included]))
  }

  get #included(): number {
    const { store, genesis } = this.#node
    return store.counter(counterKeys.included) ?? genesis.initialHeight - 1
  }

  rise(): void {
    const { store, genesis, environment } = this.#node
    this.#markByHash()
    const counters: [string, number][] = []
    let height = this.#included + 1
    for (; height <= store.head.height; height += 1) {
      const headerAt = this.#marks.daHeightOf('header', height)
      if (headerAt === undefined) break
      // A lenient producer submits a header only after its data.
      const isWhole = environment.lenient || store.block(height)?.transactions.length === 0
      const dataAt = this.#marks.daHeightOf('data', height) ?? (isWhole ? headerAt : undefined)
      if (dataAt === undefined) break
      this.#marks.forget(height)
      counters.push([counterKeys.daHeightOf(height), headerAt], [`rhb/${height}/d`, dataAt])
      if (height === genesis.initialHeight && !this.#isReading)
        counters.push([stateDaKey, Math.min(headerAt, dataAt)])
    }
    if (counters.length > 0) store.setCounters([...counters, [counterKeys.included, height - 1]])
    this.#skipIncluded()
  }

  /** Where a follower begins to read. */
  get startHeight(): number {
    const { settings, store, genesis, environment } = this.#node
    const included = this.#included
    const heights = [(store.counter(stateDaKey) ?? 0) - 1]
    if (environment.release.has('rewindsDaReplay') && included < store.head.height)
      heights.push(
        ...[counterKeys.daHeightOf(included), `rhb/${included}/d`].map((key) => store.counter(key) ?? 0),
      )
    return settings.daStartHeight || Math.max(genesis.daStartHeight, Math.min(...heights))
  }

  /** Reads DA height by height until `stopReading` or the signal. A height that DA refuses is asked for again, for ever. */
  async read(signal: AbortSignal): Promise<void> {
    const { settings, environment, log } = this.#node
    if (environment.privateNetwork || settings.config.daAddress === '') return
    const call: DaCall = (method, params) => callDa(settings.config, method, params, signal)
    const { daNamespace, daDataNamespace } = settings.config
    const namespaces = [daNamespace, daDataNamespace || daNamespace].map((name) => namespaceHexOf(name))
    this.#isReading = true
    let [isSubscribed, pause] = [false, new AbortController()]
    const wake = () => pause.abort()
    signal.addEventListener('abort', wake, { once: true })
    const syncer = log.of('syncer')
    if (mustPoll(settings.config.daAddress)) {
      syncer.info('starting poll loop')
      // A lab's hosts cannot pause submissions, and its leader submits again before a stop has reached it.
      if (environment.lenient) void subscribe(settings.config, namespaces, wake, signal)
    } else
      void subscribe(settings.config, namespaces, wake, signal).then((isOpen) => {
        isSubscribed = isOpen
        if (signal.aborted) return
        if (!isOpen) log.warn(fallsBack)
        syncer.info(`starting ${isOpen ? 'follow' : 'poll'} loop`)
      })
    // With a subscription, the real node at DA's head also knows what came since the last pause. A lenient lab has
    // no guard that could free a new leader, so there a node that polls knows that too.
    let isAtHead = false
    for (
      let height = this.startHeight;
      !signal.aborted && (this.#isReading || (isAtHead && (isSubscribed || environment.lenient)));
    ) {
      pause = new AbortController()
      const blobs = await contentsAt(call, height, namespaces).catch(() => null)
      if (signal.aborted) return
      if (blobs?.kind === 'ok') {
        this.#noteRead(blobs.value, height, isAtHead && isSubscribed)
        height += 1
        continue
      }
      if (blobs === null || !this.#isReading) return
      isAtHead = blobs.kind === 'refused' && blobs.message.includes('from the future')
      if (!isAtHead)
        log.of('da_follower').warn('catchup error, backing off', { error: errorOf(blobs), da_height: height })
      await sleep(settings.config.daBlockTimeMs / environment.speed, undefined, {
        signal: pause.signal,
      }).catch(() => {})
    }
  }

  /** A leader does not read DA. */
  stopReading(): void {
    this.#isReading = false
  }
}
