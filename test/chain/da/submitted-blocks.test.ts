import { generateKeyPairSync, sign } from 'node:crypto'
import { expect, test } from 'vitest'
import { encodeDataBlob, type SignedBlock, signBlock } from '../../../lab/standin/chain/signed-block.ts'
import type { SigningKey } from '../../../lab/standin/keys.ts'
import { SubmittedBlocks } from '../../../src/chain/da/submitted-blocks.ts'
import { blockHash } from '../../../src/evnode/block.ts'
import type { DaClient } from '../../../src/evnode/da.ts'
import { encodeHeaderBlob } from '../../../src/evnode/da-blob.ts'
import { counterKeys, type NodeRpc } from '../../../src/evnode/rpc/rpc.ts'

function newKey(): SigningKey {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  return {
    publicKey: publicKey.export({ format: 'der', type: 'spki' }).subarray(-32),
    sign: (bytes) => sign(null, bytes, privateKey),
  }
}

const key = newKey()
const ok = <T>(value: T) => Promise.resolve({ kind: 'ok', value } as const)

/** Block 3 is empty. */
function blockAt(height: number, { chainId = 'demo', says = 'a=1', by = key } = {}): SignedBlock {
  const parent = { height: height - 1, hash: '', dataHash: '', appHash: '' }
  return signBlock({ chainId, parent, timeNs: 1n, transactions: height === 3 ? [] : [btoa(says)] }, by)
}

const headerOf = (block: SignedBlock, by = key) => encodeHeaderBlob(block.header, by.publicKey, by.sign)
const header = (height: number) => headerOf(blockAt(height))
const data = (height: number) => encodeDataBlob(blockAt(height), key)

/** A node that has included block 1, at DA's height 10. */
function chain(submitted: { header: number; data: number }, blobs: Record<number, Buffer[]>) {
  const asked: number[] = []
  const node = {
    counter: (name: string) =>
      ok(
        { [counterKeys.submitted]: submitted.header, [counterKeys.submittedData]: submitted.data, d: 1 }[
          name
        ] ?? 10,
      ),
    namespace: () => ok({ header: '01', data: '02' }),
    blocks: (heights: readonly number[]) =>
      Promise.all(
        heights.map((height) => {
          const block = blockAt(height)
          return ok({ ...block, hash: blockHash(block.header), transactionCount: block.transactions.length })
        }),
      ),
  }
  const da: Partial<DaClient> = {
    head: () => ok(Math.max(...Object.keys(blobs).map(Number))),
    blobs: (height) => {
      asked.push(height)
      return ok(blobs[height] ?? [])
    },
  }
  const blocks = new SubmittedBlocks(node as unknown as NodeRpc)
  return { asked, find: () => blocks.find({ da: da as DaClient, isOver: () => false }) }
}

test('headers that are ahead of their data get their marks, and a later reading asks only for what is new', async () => {
  const submitted = { header: 5, data: 3 }
  const blobs: Record<number, Buffer[]> = { 11: [2, 3].map(header), 12: [header(4), header(5), data(2)] }
  const { find, asked } = chain(submitted, blobs)
  const headers = {
    marks: [
      [2, 11],
      [3, 11],
      [4, 12],
      [5, 12],
    ],
    submitted: 5,
  }
  expect(await find()).toEqual({
    isComplete: true,
    onDa: { header: headers, data: { marks: [[2, 12]], submitted: 3 } },
  })
  asked.length = 0
  submitted.data = 4
  blobs[13] = [data(4)]
  expect((await find())?.onDa.data).toEqual({
    marks: [
      [2, 12],
      [4, 13],
    ],
    submitted: 4,
  })
  expect(asked).toEqual([13])
})

test('data that came before the last included header is found too', async () => {
  const found = await chain({ header: 1, data: 2 }, { 7: [data(2)], 10: [] }).find()
  expect(found?.onDa.data).toEqual({ marks: [[2, 7]], submitted: 2 })
})

const stranger = newKey()
const forged = { ...key, sign: stranger.sign }

test.each<[string, Buffer[]]>([
  ['nothing', []],
  [
    'a block of another chain',
    [blockAt(2, { chainId: 'other' })].flatMap((one) => [headerOf(one), encodeDataBlob(one, key)]),
  ],
  [
    'another block of that height',
    [blockAt(2, { says: 'a=2' })].flatMap((one) => [headerOf(one), encodeDataBlob(one, key)]),
  ],
  ["a stranger's copy", [headerOf(blockAt(2), stranger), encodeDataBlob(blockAt(2), stranger)]],
  ['a forged signature', [headerOf(blockAt(2), forged), encodeDataBlob(blockAt(2), forged)]],
])('where DA shows %s, the block gets no mark, and is submitted again', async (_what, blobs) => {
  const again = { marks: [], submitted: 1 }
  expect(await chain({ header: 2, data: 2 }, { 11: blobs }).find()).toEqual({
    isComplete: false,
    onDa: { header: again, data: again },
  })
})

test('thousands of blocks are not submitted again, because each submission has a fee', async () => {
  const found = await chain({ header: 2_002, data: 1 }, { 11: [] }).find()
  expect(found?.onDa.header).toEqual({ marks: [], submitted: 2_002 })
})
