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

/** Beside two block times (docs/benchmarks.md). */
const usualMs = { handover: 1_000, failover: 4_000, restartOfAll: 8_000 }

/** The usual downtime for a gate, where these hosts have shown none yet. */
export const usualDowntime = (
  kind: keyof typeof usualMs,
  { blockTimeMs }: { readonly blockTimeMs: number },
): string => `about ${Math.round((usualMs[kind] + 2 * blockTimeMs) / 1_000)} s`
