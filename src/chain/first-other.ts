/** Whether two chains have the same block at a height; null when one of them no longer has it or does not answer. */
export type HasSameBlock = (height: number) => Promise<boolean | null>

/** The highest blocks are all compared, then every eighth: a fork has at least a dozen heights. */
const comparedAll = 64
const comparedStep = 8
const denseMax = 4_000
/** How many of the older blocks are compared, evenly spread. */
const olderMax = 128
/** Questions at once. */
const atOnce = 8

/**
 * The first height of a fork between two stores, in some hundred questions whatever their length; null when none was
 * found. Each block names the one before it, so below a common block all are common, and bisection finds the start of
 * the fork. A store may have continued the common chain above a fork (node.md: Fork on a follower), so one common block
 * proves nothing and more are compared.
 */
export async function firstOther(same: HasSameBlock, head: number): Promise<number | null> {
  const heights = comparedBelow(head)
  for (let from = 0; from < heights.length; from += atOnce) {
    const some = heights.slice(from, from + atOnce)
    const seen = await Promise.all(some.map(same))
    const at = seen.indexOf(false)
    const other = some[at]
    if (other !== undefined) return partingBelow(same, other)
  }
  return null
}

/** The first different height below `other`, by bisection; a missing block counts as common. */
export async function partingBelow(same: HasSameBlock, other: number): Promise<number> {
  let [low, high] = [0, other]
  while (high - low > 1) {
    const middle = low + Math.floor((high - low) / 2)
    if ((await same(middle)) === false) high = middle
    else low = middle
  }
  return high
}

/** The heights to compare, the highest first. */
function comparedBelow(head: number): number[] {
  const heights: number[] = []
  let height = head
  while (height > Math.max(0, head - denseMax)) {
    heights.push(height)
    height -= heights.length < comparedAll ? 1 : comparedStep
  }
  const step = Math.max(comparedStep, Math.ceil(height / olderMax))
  for (; height > 0; height -= step) heights.push(height)
  return heights
}
