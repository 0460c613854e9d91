import type { Node } from '../chain/node.ts'

/** The greatest age of the newest block at which a sequencer or leader is ready (node.md: Health and role). */
export function producerAgeMaxMs({ settings: { config } }: Pick<Node, 'settings'>): number {
  return config.lazyMode ? 2 * config.lazyIntervalMs : 5 * config.blockTimeMs
}

/**
 * Why a node is not ready, '' when it is: its newest block must not be older than this many ms
 * (node.md: Health and role).
 */
export function unreadyAfter({ store }: Pick<Node, 'store'>, ageMaxMs: number): () => string {
  return () => {
    if (store.head.height === 0) return 'no blocks yet'
    const ageMs = Date.now() - Number(BigInt(store.head.timeNs) / 1_000_000n)
    return ageMs <= ageMaxMs ? '' : 'aggregator not producing blocks at expected rate'
  }
}
