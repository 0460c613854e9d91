import { expect, test } from 'vitest'
import { branchesInWords, compareStores, type Holder } from '../../../src/steps/recover/branches.ts'

/** Has the common chain up to `head`, except where `own` names another branch. */
const holder = (name: string, head: number, own: (height: number) => string[] = () => ['a']): Holder => ({
  name,
  head,
  hashesAt: (height) => Promise.resolve(own(height).map((branch) => `${branch}${height}`)),
})
const from =
  (fork: number, ...branches: string[]) =>
  (height: number) =>
    height >= fork ? branches : ['a']
const said = async (stores: Holder[], published: Holder[]) =>
  branchesInWords(await compareStores(stores, published), published)

test('stores of different heights on the branch of DA are no fork', async () => {
  expect(await said([holder('node-1', 90), holder('node-2', 100)], [holder('DA', 95)])).toEqual([])
})

test('the branch of DA comes before a higher one', async () => {
  const stores = [holder('node-1', 120, from(101, 'b')), holder('node-2', 110), holder('node-3', 105)]
  expect(await said(stores, [holder('DA', 104)])).toEqual([
    'the chain forks at block 101; the branch of node-2, node-3 ends at 110; DA has it',
    'the chain forks at block 101; the branch of node-1 ends at 120; DA has another block 101',
  ])
})

test('stores that agree are a fork when DA or a full node has other blocks', async () => {
  for (const name of ['DA', 'the full node rpc-1'])
    expect(
      await said([holder('node-1', 120), holder('node-2', 120)], [holder(name, 110, from(108, 'b'))]),
    ).toEqual([
      `the chain forks at block 108; the branch of node-1, node-2 ends at 120; ${name} has another block 108`,
    ])
})

test('a store that ends below the fork comes before one that contradicts DA', async () => {
  const [first] = await said(
    [holder('node-1', 120, from(101, 'b')), holder('node-2', 99)],
    [holder('DA', 104)],
  )
  expect(first).toBe('the chain forks at block 101; the store of node-2 ends below that, at 99')
})

test('both branches may be published', async () => {
  const stores = [holder('node-1', 110), holder('node-2', 120, from(101, 'b'))]
  expect(await said(stores, [holder('DA', 104, from(101, 'a', 'b'))])).toEqual([
    'the chain forks at block 101; the branch of node-2 ends at 120; DA has it, and also another block 101',
    'the chain forks at block 101; the branch of node-1 ends at 110; DA has it, and also another block 101',
  ])
})

test('a store that has continued the common chain above its fork is found', async () => {
  const spliced = holder('node-2', 120, (height) => [height > 100 && height < 104 ? 'b' : 'a'])
  expect((await compareStores([holder('node-1', 120), spliced], [])).forkAt).toBe(101)
})
