import { type ReadBlock, readBlock } from '../../../chain/blocks.ts'
import type { Verified } from '../../../step-kit/facts.ts'
import type { CommonContext, Host } from '../../../step-kit/step.ts'
import type { MigrationFacts, OnlyEmpty } from '../facts.ts'

/** On each side of the cutover. */
const blocksMax = 100
const readMsMax = 10_000
/** So many full blocks show the pace of a busy chain. */
const fullMax = 10
/** A chain without a transaction for this long before the cutover was idle. Held intake takes some seconds. */
const idleMs = 15_000
/** Fewer full blocks, seen before or missed afterwards, may be chance. */
const fullMin = 3

const isFull = ({ transactionCount }: ReadBlock) => transactionCount > 0

/**
 * Compares the blocks before the cutover with the newer half of the cluster's: its first ones may hold the old queue.
 * null when nothing is amiss, or too little could be read to say so.
 */
export async function onlyEmpty(
  context: CommonContext,
  host: Host,
  { firstClusterHeight: first, head }: Pick<Verified, 'firstClusterHeight' | 'head'>,
): Promise<OnlyEmpty | null> {
  const before = await newestFirst(context, host, first - 1, 1, (blocks) => {
    const full = blocks.filter(isFull).length
    return full >= fullMax || (full === 0 && spanMs(blocks) > idleMs)
  })
  const busy = before.slice(0, before.findLastIndex(isFull) + 1)
  const fullBefore = busy.filter(isFull).length
  if (fullBefore < fullMin || spanMs(busy.slice(0, busy.findIndex(isFull) + 1)) > idleMs) return null
  // The block below the half only tells when the half began.
  const below = first + Math.floor((head - first) / 2)
  const read = await newestFirst(context, host, head, below, (blocks) => blocks.some(isFull))
  const after = read.filter(({ header }) => header.height > below)
  if (after.length === 0 || after.some(isFull)) return null
  const missed = ((fullBefore - 1) / spanMs(busy)) * spanMs(read)
  return missed >= fullMin ? { fullBefore, blocksBefore: busy.length, blocksAfter: after.length } : null
}

const spanMs = (blocks: readonly ReadBlock[]) => (blocks[0]?.timeMs ?? 0) - (blocks.at(-1)?.timeMs ?? 0)

/** Reads downwards until `isEnough`, a limit, or a block that does not come. */
async function newestFirst(
  context: CommonContext,
  host: Host,
  from: number,
  lowest: number,
  isEnough: (blocks: readonly ReadBlock[]) => boolean,
): Promise<readonly ReadBlock[]> {
  const deadlineMs = context.now() + readMsMax
  const blocks: ReadBlock[] = []
  for (let height = from; height >= Math.max(lowest, from - blocksMax + 1); height--) {
    const block = await readBlock(context, host, height)
    if (block === null) break
    blocks.push(block)
    if (isEnough(blocks) || context.now() > deadlineMs) break
  }
  return blocks
}

/** The sentence for the finish gate, the finish step and the last lines; none when the soak saw nothing amiss. */
export function onlyEmptyNotes(soak: MigrationFacts['soak'] | undefined): readonly string[] {
  if (soak?.onlyEmpty === undefined) return []
  const { fullBefore, blocksBefore, blocksAfter } = soak.onlyEmpty
  const newest = blocksAfter === 1 ? 'block was' : `${blocksAfter} blocks were`
  return [
    `${fullBefore} of the last ${blocksBefore} blocks before the cutover had transactions, but the last ${newest} empty after it: transactions may not reach the leader${soak.leader === '' ? '' : `, ${soak.leader}`}. Send one, and see whether a block includes it`,
  ]
}
