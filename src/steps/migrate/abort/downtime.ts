import { blocksBetween } from '../../../chain/blocks.ts'
import { downtimeAfter, downtimeBetween } from '../../../chain/downtime.ts'
import { fact } from '../../../step/step.ts'
import type { Downtime } from '../../../step/window-figures.ts'
import type { MigrationContext } from '../facts.ts'

/** When the last block before the stop is unknown, how many blocks to search after a known one. */
const blocksMax = 50
/** A shorter pause, in block times, is no downtime. */
const usualBlocks = 3

/**
 * How long the chain was down for the way to the window and back, read from the restarted sequencer; null when it
 * never stopped.
 */
export async function downtimeOfReturn(context: MigrationContext, head: number): Promise<Downtime | null> {
  const { source, facts } = context
  if (facts.stopSource !== undefined) return downtimeAfter(context, source, facts.stopSource.height)
  // The stop itself failed, so the last block is unknown: it is the one before the longest pause.
  const from = facts.fence?.noted.height
  if (from === undefined) return null
  const blocks = (await blocksBetween(context, source, from, Math.min(head, from + blocksMax))) ?? []
  const longest = blocks
    .flatMap((first, k) => {
      const last = blocks[k - 1]
      return last === undefined ? [] : [downtimeBetween(last, first)]
    })
    .toSorted((one, other) => lengthOf(other) - lengthOf(one))[0]
  const usualMs = usualBlocks * fact(context, 'check').blockTimeMs
  return longest === undefined || lengthOf(longest) <= usualMs ? null : longest
}

const lengthOf = ({ lastBlockTimeMs, firstBlockTimeMs }: Downtime) => firstBlockTimeMs - lastBlockTimeMs
