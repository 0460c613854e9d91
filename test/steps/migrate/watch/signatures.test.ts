import { expect, test } from 'vitest'
import { SignatureWatch } from '../../../../src/steps/migrate/watch/signatures.ts'

const signed = (height: number, hash: string) => ({
  height,
  hash,
  signature: `by ${hash}`,
  signerPubKey: 'key',
})

test('reports a height signed twice with each hash and where it was seen; the same block everywhere is normal', () => {
  const watch = new SignatureWatch()
  for (const where of ['node-2', 'node-1', 'node-1', 'DA at its height 9']) watch.note(signed(7, 'aa'), where)
  expect(watch.twice()).toEqual([])
  expect(watch.told()).toEqual([])
  watch.note(signed(7, 'bb'), 'node-3')
  expect(watch.twice()).toEqual([7])
  expect(watch.told()).toEqual([
    'block 7 was signed twice: aa on DA at its height 9, node-1, node-2; bb on node-3',
  ])
  expect(watch.proofs()).toEqual([
    {
      height: 7,
      signed: [
        {
          hash: 'aa',
          signature: 'by aa',
          signerPubKey: 'key',
          where: ['DA at its height 9', 'node-1', 'node-2'],
        },
        { hash: 'bb', signature: 'by bb', signerPubKey: 'key', where: ['node-3'] },
      ],
    },
  ])
})

test('reports the first of many such heights, and their number', () => {
  const watch = new SignatureWatch()
  for (let height = 1; height <= 25; height += 1)
    for (const hash of ['aa', 'bb']) watch.note(signed(height, hash), 'DA')
  expect(watch.told()).toHaveLength(11)
  expect(watch.told().at(-1)).toBe('and 15 more heights, up to 25')
})

test('the memory for a day of blocks is limited, but never drops a height that was signed twice', () => {
  const watch = new SignatureWatch()
  watch.note(signed(1, 'aa'), 'node-1')
  watch.note(signed(1, 'bb'), 'node-2')
  for (let height = 2; height <= 86_400; height += 1) watch.note(signed(height, 'aa'), 'node-1')
  expect(watch.twice()).toEqual([1])
  watch.note(signed(86_400, 'bb'), 'node-2')
  expect(watch.twice()).toEqual([1, 86_400])
  // Too long ago, so this would count as the first header.
  watch.note(signed(2, 'bb'), 'node-2')
  expect(watch.twice()).toEqual([1, 86_400])
})
