import { namespaceHexOf } from '../../../src/evnode/da-namespace.ts'
import { isObject } from '../../../src/evnode/json.ts'
import { counterKeys } from '../../../src/evnode/rpc/rpc.ts'
import { callDa, daOf } from './da-client.ts'
import { stateDaKey } from './da-inclusion.ts'
import type { Node } from './node.ts'

/** What the next block may have. */
export interface Forced {
  /** Base64. */
  readonly transactions: readonly string[]
  /** While the producer catches up it takes no other transactions, and makes no block without forced ones. */
  readonly isCatchingUp: boolean
}

/**
 * A producer's walk over DA for forced transactions: one height for each block, and an epoch's transactions at its end.
 * Only a producer moves its place, so a new leader walks again what the last one has walked (node.md: Forced inclusion).
 */
export class ForcedInclusion {
  readonly #node: Node
  #isCatchingUp: boolean | undefined

  constructor(node: Node) {
    this.#node = node
  }

  async next(signal: AbortSignal): Promise<Forced> {
    const { store, genesis, settings, environment, log } = this.#node
    const { config } = settings
    const place = store.counter(stateDaKey) ?? genesis.daStartHeight
    if (place === 0 || genesis.daEpoch === 0 || environment.privateNetwork)
      return { transactions: [], isCatchingUp: false }
    const first = genesis.daStartHeight || (store.counter(counterKeys.daHeightOf(genesis.initialHeight)) ?? 0)
    const endOf = (height: number) => height + genesis.daEpoch - 1 - ((height - first) % genesis.daEpoch)
    if (this.#isCatchingUp === undefined) {
      // The node asks this without forced inclusion too.
      const head = await daOf({ ...config, daTimeoutMs: config.daTimeoutMs / environment.speed }, signal)
        .head()
        .catch(() => null)
      this.#isCatchingUp =
        config.forcedInclusionNamespace !== '' && head?.kind === 'ok' && head.value > endOf(place)
      if (this.#isCatchingUp)
        log.warn('entering catch-up mode: replaying missed epochs with forced inclusion txs only')
    }
    if (config.forcedInclusionNamespace === '') return { transactions: [], isCatchingUp: false }
    const transactions = place === endOf(place) ? await this.#epochUpTo(place, signal) : []
    if (transactions === null) this.#isCatchingUp = false
    else store.setCounters([[stateDaKey, place + 1]])
    return { transactions: transactions ?? [], isCatchingUp: this.#isCatchingUp }
  }

  /** null while DA has not reached the end of the epoch. */
  async #epochUpTo(end: number, signal: AbortSignal): Promise<string[] | null> {
    const { genesis, settings } = this.#node
    const namespace = Buffer.from(namespaceHexOf(settings.config.forcedInclusionNamespace), 'hex').toString(
      'base64',
    )
    const found: string[] = []
    for (let height = end; height > end - genesis.daEpoch; height -= 1) {
      const answer = await callDa(settings.config, 'blob.GetAll', [height, [namespace]], signal).catch(
        () => null,
      )
      if (answer?.kind === 'refused' && answer.message.includes('blob: not found')) continue
      if (answer?.kind !== 'ok' || !Array.isArray(answer.value)) return null
      found.unshift(...answer.value.filter(isObject).map((blob) => String(blob['data'])))
    }
    return found
  }
}
