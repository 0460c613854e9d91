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

/** Compares with the chain's usual pace, so it is false for a chain that was always this slow. */
export const hasSlowed = (pace: BlockPace): pace is BlockPace & { readonly usualMs: number } =>
  pace.usualMs !== null && isSlowerThan(pace.recentMs, pace.usualMs)

/** A chain that has made so many blocks within the window is not slow. */
export const enoughBlocks = (blockTimeMs: number): number =>
  Math.ceil((dueShareMin * paceWindowMs) / blockTimeMs)

/** The times between the blocks that cover the last `spanMs`; null when `timesMs` cover less. */
function gapsIn(timesMs: readonly number[], spanMs: number): number[] | null {
  const newest = timesMs.at(-1) ?? 0
  const first = timesMs.findLastIndex((ms) => newest - ms >= spanMs)
  return first < 0 ? null : timesMs.slice(first + 1).map((ms, k) => ms - (timesMs[first + k] ?? ms))
}

const meanOf = (all: readonly number[]) => all.reduce((sum, ms) => sum + ms, 0) / all.length

/**
 * The mean time between the blocks of the last minute. The longest one does not count if it was a downtime of a third
 * of that minute, or if the last third has its pace again. `timesMs` are of successive blocks, the oldest first. null when
 * they cover less than a minute.
 */
export function recentMsOf(timesMs: readonly number[]): number | null {
  const [gaps, newest] = [gapsIn(timesMs, paceWindowMs), gapsIn(timesMs, paceWindowMs / 3)]
  if (gaps === null || newest === null || gaps.length < 2) return null
  const withoutLongest = meanOf(gaps.toSorted((a, b) => a - b).slice(0, -1))
  if (Math.max(...gaps) >= paceWindowMs / 3) return withoutLongest
  return Math.max(withoutLongest, Math.min(meanOf(gaps), meanOf(newest)))
}

/**
 * The pace that a quarter of some earlier stretches have reached, so that a troubled day does not become the usual one.
 * A block time that was raised since then is the operator's wish.
 */
export function usualMsOf(stretchesMs: readonly number[], configuredMs: number): number | null {
  const quartile = stretchesMs.toSorted((a, b) => a - b)[Math.floor(stretchesMs.length / 4)]
  return quartile === undefined ? null : Math.max(quartile, configuredMs)
}
