import type { Downtime } from '../step-kit/window-figures.ts'

/** A block's own time, epoch ms; null when no node gives it. */
export type TimeOf = (height: number) => Promise<number | null>

export interface Gaps {
  /** In the order of the chain. */
  readonly stalls: readonly Downtime[]
  /** How many blocks evha could not search. */
  readonly unread: number
}

/** The longest usual time between two blocks, and the shortest. */
export interface BlockPace {
  readonly blockTimeMs: number
  readonly lazyIntervalMs?: number
}

/** A longer time without a block is a stall. */
export const stallMs = ({ blockTimeMs, lazyIntervalMs = 0 }: BlockPace): number =>
  lazyIntervalMs + Math.max(3_000, 3 * blockTimeMs)

const readsMax = 400

interface Point {
  readonly height: number
  readonly timeMs: number
}

/**
 * Finds every stall between two heights by the blocks' own times. No block comes sooner than the block time, so a range
 * that has taken no longer than its blocks has none. The ranges with the most time to explain are halved first.
 */
export async function findGaps(timeOf: TimeOf, from: number, to: number, pace: BlockPace): Promise<Gaps> {
  if (to <= from) return { stalls: [], unread: 0 }
  const [first, last] = await Promise.all([timeOf(from), timeOf(to)])
  if (first === null || last === null) return { stalls: [], unread: to - from }
  const longestMs = ([low, high]: readonly [Point, Point]) =>
    high.timeMs - low.timeMs - (high.height - low.height - 1) * pace.blockTimeMs
  const stalls: Downtime[] = []
  let open: (readonly [Point, Point])[] = [
    [
      { height: from, timeMs: first },
      { height: to, timeMs: last },
    ],
  ]
  let [reads, unread] = [0, 0]
  for (;;) {
    const [range, ...rest] = open
      .filter((one) => longestMs(one) > stallMs(pace))
      .sort((a, b) => longestMs(b) - longestMs(a))
    if (range === undefined) return { stalls: stalls.sort((a, b) => a.lastHeight - b.lastHeight), unread }
    open = rest
    const [low, high] = range
    if (high.height - low.height === 1) {
      stalls.push({ lastHeight: low.height, lastBlockTimeMs: low.timeMs, firstBlockTimeMs: high.timeMs })
      continue
    }
    const height = Math.floor((low.height + high.height) / 2)
    const timeMs = reads++ < readsMax ? await timeOf(height) : null
    if (timeMs === null) unread += high.height - low.height
    else open.push([low, { height, timeMs }], [{ height, timeMs }, high])
  }
}
