import type { LogEvent } from '../../evnode/log/logs.ts'

/** Fewer blocks do not show the pace. */
const blocksMin = 20

/** The time for a block, ms. */
export interface Pace {
  /** Without delays, as when a node replays from its own store. */
  readonly usualMs: number
  /** With the delays while a full node caught up. */
  readonly slowMs: number
}

/**
 * The pace of a full node while it caught up, by its own log; null when the log shows too little. The node also fetches
 * and checks blocks and waits for some, which only adds time: so the usual pace is the lower decile, and the slow one
 * the median. Two kinds of blocks are left out: those half a block time or more after the one before, which were
 * probably just made, and those in the same millisecond, which cost no work.
 */
export function paceInLog(events: readonly LogEvent[], blockTimeMs: number): Pace | null {
  const took = events
    .flatMap((event) =>
      event.kind === 'syncing' && event.atMs !== undefined
        ? [{ height: event.height, atMs: event.atMs }]
        : [],
    )
    .flatMap(({ height, atMs }, k, all) => {
      const before = all[k - 1]
      return before !== undefined && before.height === height - 1 ? [atMs - before.atMs] : []
    })
    .filter((ms) => ms > 0 && ms < blockTimeMs / 2)
    .toSorted((a, b) => a - b)
  const usualMs = took[Math.floor(took.length / 10)]
  const slowMs = took[Math.floor(took.length / 2)]
  if (took.length < blocksMin || usualMs === undefined || slowMs === undefined) return null
  // Any closer to the block time, the filter above would cut the slow half off.
  return slowMs > blockTimeMs / 4 ? null : { usualMs, slowMs }
}
