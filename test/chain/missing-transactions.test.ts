import { expect, test } from 'vitest'
import { WhyNot } from '../../src/base/why-not.ts'
import { missingInBlocks } from '../../src/chain/missing-transactions.ts'

/** Block N has the transaction `N`; block 13 is pruned. */
const node = {
  transactions: (heights: readonly number[]) =>
    Promise.resolve(
      heights.map((height) =>
        height === 13 ? ({ kind: 'missing' } as const) : ({ kind: 'ok', value: [String(height)] } as const),
      ),
    ),
}

test('the search includes both ends, and goes on after a full batch of blocks', async () => {
  expect(await missingInBlocks(node, ['19', '20', '520', '1200', '1201'], 20, 1_200)).toEqual(['19', '1201'])
})

test('a block that cannot be read, or too many blocks, leave the answer open', async () => {
  expect(await missingInBlocks(node, ['x'], 10, 20)).toEqual(new WhyNot('block 13 cannot be read'))
  expect(await missingInBlocks(node, ['x'], 20, 1_000_000)).toBeInstanceOf(WhyNot)
})
