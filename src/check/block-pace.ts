// The pace of a chain, by the times in its blocks. Nothing here reads anything.

/** The mean time between two blocks, in ms. */
export interface BlockPace {
  /** In the last minute of the present leader. */
  readonly recentMs: number
  /** In the cluster's earlier life; null when the cluster is too young or has pruned those blocks. */
  readonly usualMs: number | null
  readonly configuredMs: number
}

export const paceWindowMs = 60_000
/** Fewer than this share of the blocks that are due is slow. */
const dueShareMin = 2 / 3

export const isSlowerThan = (ms: number, dueMs: number): boolean => ms * dueShareMin > dueMs

/** A chain that has made so many blocks within the window is not slow. */
export const enoughBlocks = (blockTimeMs: number): number =>
  Math.ceil((dueShareMin * paceWindowMs) / blockTimeMs)

/**
 * The mean time between the blocks of the last minute, without the longest one, which may be a failover or a single
 * stall. `timesMs` are of successive blocks, the oldest first. null when they cover less than a minute.
 */
export function recentMsOf(timesMs: readonly number[]): number | null {
  const newest = timesMs.at(-1) ?? 0
  const first = timesMs.findLastIndex((ms) => newest - ms >= paceWindowMs)
  if (first < 0) return null
  const inWindow = timesMs.slice(first)
  const gaps = inWindow.slice(1).map((ms, k) => ms - (inWindow[k] ?? ms))
  const usual = gaps.toSorted((a, b) => a - b).slice(0, -1)
  return usual.length === 0 ? null : usual.reduce((sum, ms) => sum + ms) / usual.length
}

/** The median of some earlier stretches. A block time that was raised since then is the operator's wish. */
export function usualMsOf(stretchesMs: readonly number[], configuredMs: number): number | null {
  const median = stretchesMs.toSorted((a, b) => a - b)[Math.floor((stretchesMs.length - 1) / 2)]
  return median === undefined ? null : Math.max(median, configuredMs)
}
