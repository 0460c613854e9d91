import type { SeenChain } from '../step-kit/facts.ts'
import { until } from '../step-kit/run-command.ts'
import type { CommonContext, Host, StepContext } from '../step-kit/step.ts'
import type { Downtime } from '../step-kit/window-figures.ts'
import { blocksBetween, type ReadBlock, readBlock } from './blocks.ts'
import { stallMs } from './gaps.ts'

export const downtimeBetween = (last: ReadBlock, first: ReadBlock): Downtime => ({
  lastHeight: last.header.height,
  lastBlockTimeMs: last.timeMs,
  firstBlockTimeMs: first.timeMs,
})

/** A block that has just been made is at most this old when evha reads it. */
const newBlockMs = 30_000

/**
 * The downtime of a single sequencer that started again at this height; null when the node does not return the blocks.
 * A node that was killed with a pending block makes that block first, with its old time (node.md: Path of a block).
 * If the first block seems to have come without a pause, the downtime may therefore lie after it.
 */
export async function downtimeAfter(
  context: CommonContext & Pick<StepContext<{ check: SeenChain }>, 'facts'>,
  host: Host,
  height: number,
): Promise<Downtime | null> {
  const [last, first] = (await blocksBetween(context, host, height, height + 1)) ?? []
  if (last === undefined || first === undefined) return null
  const pauseMs = first.timeMs - last.timeMs
  const blockTimeMs = context.facts.check?.blockTimeMs ?? 0
  const lazyMs = context.facts.check?.lazyIntervalMs ?? 0
  if (pauseMs > lazyMs + 2 * blockTimeMs) return downtimeBetween(last, first)
  // The next block of a lazy chain may be minutes away, so its time does not show when a pending block was made.
  if (lazyMs > 0) return context.now() - first.timeMs > newBlockMs ? null : downtimeBetween(last, first)
  const waits = { timeoutMs: stallMs({ blockTimeMs }), everyMs: 100 }
  const second = await until(context, waits, () => readBlock(context, host, height + 2))
  if (second === null) return null
  return second.timeMs - first.timeMs > pauseMs
    ? downtimeBetween(first, second)
    : downtimeBetween(last, first)
}

/** Beside two block times (docs/benchmarks.md). */
const usualMs = { handover: 1_000, failover: 4_000, restartOfAll: 8_000 }

/** The usual downtime for a gate, where these hosts have shown none yet. */
export const usualDowntime = (
  kind: keyof typeof usualMs,
  { blockTimeMs }: { readonly blockTimeMs: number },
): string => `about ${Math.round((usualMs[kind] + 2 * blockTimeMs) / 1_000)} s`
