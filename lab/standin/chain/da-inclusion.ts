import { setTimeout as sleep } from 'node:timers/promises'
import { namespaceHexOf } from '../../../src/evnode/da-namespace.ts'
import { counterKeys } from '../../../src/evnode/rpc/rpc.ts'
import { daOf, errorOf } from './da-client.ts'
import type { Node } from './node.ts'

/** The DA height in the node's state. It stays at the chain's first one, except with forced inclusion. */
export const stateDaKey = 'state-da-height'

/**
 * The DA-included height of one process. It rises only without a gap: over the blocks that the process has submitted as
 * leader, or has read on DA as follower (node.md: DA-included height).
 */
export class DaInclusion {
  readonly #node: Node
  /** DA heights of blocks above the included one. */
  readonly #seen = new Map<number, number>()
  #isReading = false

  constructor(node: Node) {
    this.#node = node
  }

  note(heights: readonly number[], daHeight: number): void {
    const { store, genesis } = this.#node
    const before = store.counter(counterKeys.included) ?? genesis.initialHeight - 1
    for (const height of heights) if (height > before) this.#seen.set(height, daHeight)
    const counters: [string, number][] = []
    let included = before
    for (
      let at = this.#seen.get(included + 1);
      at !== undefined && included < store.head.height;
      at = this.#seen.get(included + 1)
    ) {
      included += 1
      this.#seen.delete(included)
      counters.push([counterKeys.daHeightOf(included), at])
      if (included === genesis.initialHeight && !this.#isReading) counters.push([stateDaKey, at])
    }
    if (included > before) store.setCounters([...counters, [counterKeys.included, included]])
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
    const da = daOf(settings.config, signal)
    const namespace = namespaceHexOf(settings.config.daNamespace)
    this.#isReading = true
    // The real node has a subscription, so at DA's head it also knows what came since the last pause.
    let isAtHead = false
    for (let height = this.startHeight; !signal.aborted && (this.#isReading || isAtHead); ) {
      const blobs = await da.headerBlobs(height, namespace).catch(() => null)
      if (blobs?.kind === 'ok') {
        this.note(
          blobs.value.map(({ header }) => header.height),
          height,
        )
        height += 1
        continue
      }
      if (blobs === null || !this.#isReading) return
      isAtHead = blobs.kind === 'refused' && blobs.message.includes('from the future')
      if (!isAtHead)
        log.of('da_follower').warn('catchup error, backing off', { error: errorOf(blobs), da_height: height })
      await sleep(settings.config.daBlockTimeMs / environment.speed, undefined, { signal }).catch(() => {})
    }
  }

  /** A leader does not read DA. */
  stopReading(): void {
    this.#isReading = false
  }
}
