import type { CommonContext, Host } from '../step/step.ts'
import type { Downtime } from '../step/window-figures.ts'
import { blocksBetween, type ReadBlock } from './blocks.ts'

export const downtimeBetween = (last: ReadBlock, first: ReadBlock): Downtime => ({
  lastHeight: last.header.height,
  lastBlockTimeMs: last.timeMs,
  firstBlockTimeMs: first.timeMs,
})

/** The time between a block and the next one; null when the node does not return both. */
export async function downtimeAfter(
  context: CommonContext,
  host: Host,
  height: number,
): Promise<Downtime | null> {
  const [last, first] = (await blocksBetween(context, host, height, height + 1)) ?? []
  return last === undefined || first === undefined ? null : downtimeBetween(last, first)
}
