import type { Block } from '../evnode/block.ts'
import type { LogEvent } from '../evnode/log/logs.ts'
import { orNull } from '../step-kit/run-command.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'

/** A block with its time as a number. */
export type ReadBlock = Block & { readonly timeMs: number }

/** The most blocks to read from one node in one call. */
const blocksMax = 2_000

/** One block; null when the node does not have it or does not answer. */
export async function readBlock(
  context: CommonContext,
  host: Host,
  height: number,
): Promise<ReadBlock | null> {
  const block = await context.rpc(host).block(height)
  if (block.kind !== 'ok') return null
  return { ...block.value, timeMs: timeMsOf(block.value) }
}

export const timeMsOf = ({ header }: Pick<Block, 'header'>) => Number(BigInt(header.timeNs) / 1_000_000n)

/** The blocks from..to in order, both included; null when the node lacks one of them. */
export async function blocksBetween(
  context: CommonContext,
  host: Host,
  from: number,
  to: number,
): Promise<readonly ReadBlock[] | null> {
  const blocks: ReadBlock[] = []
  for (let height = Math.max(from, to - blocksMax); height <= to; height++) {
    const block = await readBlock(context, host, height)
    if (block === null) return null
    blocks.push(block)
  }
  return blocks
}

/** The same from the first of these members that has them, because a member may restart at any time. */
export async function blocksOfAny(
  context: CommonContext,
  members: readonly Host[],
  from: number,
  to: number,
): Promise<readonly ReadBlock[] | null> {
  for (const host of members) {
    const blocks = await orNull(context, () => blocksBetween(context, host, from, to))
    if (blocks !== null) return blocks
  }
  return null
}

/** The highest block that a node logged as its own; null when its log names none. */
export function lastProduced(events: readonly LogEvent[]): number | null {
  const heights = events.flatMap((event) => (event.kind === 'produced' ? [event.height] : []))
  return heights.length === 0 ? null : Math.max(...heights)
}

/** The longest time between two successive blocks, by their own times. */
export const longestGapMs = (blocks: readonly ReadBlock[]): number =>
  Math.max(0, ...blocks.slice(1).map((block, i) => block.timeMs - (blocks[i]?.timeMs ?? block.timeMs)))
