import { expect, test } from 'vitest'
import { firstOther } from '../../src/chain/first-other.ts'

/** A store with other blocks from..to, and none at and below `prunedTo`. Counts the questions. */
function compared(from: number, to: number, prunedTo = 0) {
  const asked: number[] = []
  return {
    asked,
    same: (height: number) => {
      asked.push(height)
      return Promise.resolve(height <= prunedTo ? null : height < from || height > to)
    },
  }
}

test.each([
  ['from the first block on', 1, 5_000_000],
  ['millions of blocks ago, and gone on with ever since', 1_234_567, 5_000_000],
  ['at the head alone', 5_000_000, 5_000_000],
  ['a dozen heights lately, then the common chain again', 4_998_000, 4_998_011],
  ['a long one of long ago, then the common chain again', 700_000, 760_000],
])('finds the first block of a fork: %s', async (_what, from, to) => {
  const { same, asked } = compared(from, to)
  expect(await firstOther(same, 5_000_000)).toBe(from)
  expect(asked.length).toBeLessThan(800)
})

test('equal stores cost a limited number of questions, however long they are', async () => {
  for (const head of [0, 1, 63, 4_001, 5_000_000, 900_000_000]) {
    const { same, asked } = compared(head + 1, head + 1)
    expect(await firstOther(same, head), String(head)).toBeNull()
    expect(asked.length).toBeLessThan(800)
  }
})

test('with pruned blocks, the first block that is known to differ counts', async () => {
  const { same } = compared(100, 9_000, 4_000)
  expect(await firstOther(same, 9_000)).toBe(4_001)
})
