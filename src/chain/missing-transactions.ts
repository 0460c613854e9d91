import { WhyNot } from '../base/why-not.ts'
import type { NodeRpc } from '../evnode/rpc/rpc.ts'

/** A day of a chain with a block each second. */
const blocksMax = 100_000
const blocksAtOnce = 500

/** Those of the transactions, all in base64, that no block from `first` to `last` has. */
export async function missingInBlocks(
  node: Pick<NodeRpc, 'transactions'>,
  transactions: readonly string[],
  first: number,
  last: number,
): Promise<string[] | WhyNot> {
  if (last - first >= blocksMax) return new WhyNot(`evha would have to search more than ${blocksMax} blocks`)
  const missing = new Set(transactions)
  for (let from = first; from <= last && missing.size > 0; from += blocksAtOnce) {
    const heights = Array.from({ length: Math.min(blocksAtOnce, last - from + 1) }, (_, k) => from + k)
    for (const [k, block] of (await node.transactions(heights)).entries()) {
      if (block.kind !== 'ok') return new WhyNot(`block ${from + k} cannot be read`)
      for (const one of block.value) missing.delete(one)
    }
  }
  return [...missing]
}
