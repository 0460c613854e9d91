import { setTimeout as sleep } from 'node:timers/promises'
import { namespaceHexOf } from '../../../src/evnode/da-namespace.ts'
import { counterKeys } from '../../../src/evnode/rpc/rpc.ts'
import { type BlobContent, contentsAt, type DaCall, type Item } from '../../da/blob-content.ts'
import { callDa, errorOf, fallsBack, mustPoll } from './da-client.ts'
import type { DaMarks } from './da-marks.ts'
import { subscribe } from './da-subscription.ts'
import type { Node } from './node.ts'

/** The DA height in the node's state. It stays at the chain's first one, except with forced inclusion. */
export const stateDaKey = 'state-da-height'

/**
 * The DA-included height of one process. It rises only without a gap: over the blocks that the process has submitted as
 * leader, or has read on DA as follower (node.md: DA-included height).
 */
export class DaInclusion {
  readonly #node: Node
  readonly #marks: DaMarks
  #isReading = false

  constructor(node: Node) {
    this.#node = node
    this.#marks = node.store.daMarks
  }

  noteSubmitted(item: Item, heights: readonly number[], daHeight: number): void {
    const included = this.#included
    for (const height of heights) if (height > included) this.#marks.mark(item, height, daHeight)
    this.#rise()
  }

  /** The real node fetches again what came by its subscription and completed no block (known-problems.md: 10). */
  #noteRead(blobs: readonly BlobContent[], daHeight: number, isBySubscription: boolean): void {
    const included = this.#included
    const above = blobs.filter(({ height }) => height > included)
    if (this.#node.environment.lenient)
      for (const { item, height } of above) this.#marks.mark(item, height, daHeight)
    else if (!this.#marks.read(above, daHeight) && isBySubscription) this.#marks.read(above, daHeight)
    // Another chain's blob counts by its height, unless the node stores its own block later (known-problems.md: 16).
    const { store, genesis } = this.#node
    for (const { item, height, chainId } of above)
      if (height > store.head.height && chainId !== genesis.chainId) this.#marks.unmark(item, height)
    this.#rise()
  }

  get #included(): number {
    const { store, genesis } = this.#node
    return store.counter(counterKeys.included) ?? genesis.initialHeight - 1
  }

  #rise(): void {
    const { store, genesis, environment } = this.#node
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
  }

  /** Where a follower begins to read. */
  get startHeight(): number {
    const { settings, store, genesis } = this.#node
    return settings.daStartHeight || Math.max(genesis.daStartHeight, (store.counter(stateDaKey) ?? 0) - 1)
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
