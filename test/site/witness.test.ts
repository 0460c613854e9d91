// Each place alone must show a fork. The Raft log is one that the real node wrote; the journey `power-cut` has a real fork.

import { readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { startDa } from '../../lab/da/da.ts'
import { encodeDataBlob } from '../../lab/standin/chain/signed-block.ts'
import { type Block, blockHash, type Header } from '../../src/evnode/block.ts'
import { encodeHeaderBlob } from '../../src/evnode/da-blob.ts'
import { namespaceHexOf } from '../../src/evnode/da-namespace.ts'
import type { ChainState } from '../../src/evnode/rpc/answers.ts'
import type { NodeRpc } from '../../src/evnode/rpc/rpc.ts'
import { nodeRpc } from '../../src/evnode/rpc/rpc.ts'
import { scratch } from '../journal/scratch.ts'
import type { Sources } from './site.ts'
import { Witness } from './witness.ts'

const namespace = namespaceHexOf('witness')
const closed = nodeRpc(() => Promise.reject(new Error('closed')), { timeoutMs: 1_000 })

/** Blocks from 1 on. Those from `forksAt` on are of another branch. */
function branch(length: number, forksAt = Number.POSITIVE_INFINITY): Block[] {
  const blocks: Block[] = []
  for (let height = 1; height <= length; height++) {
    const header: Header = {
      ...{
        versionBlock: 0,
        versionApp: 0,
        dataHash: '',
        appHash: '',
        proposerAddress: 'AA==',
        validatorHash: '',
      },
      height,
      chainId: 'witness',
      timeNs: height < forksAt ? '1' : '2',
      lastHeaderHash: blocks.at(-1)?.hash ?? '',
    }
    blocks.push({ header, hash: blockHash(header) } as Block)
  }
  return blocks
}

const serving = (blocks: readonly Block[]) =>
  ({
    ...closed,
    state: async () => ({
      kind: 'ok',
      value: { lastBlockHeight: blocks.at(-1)?.header.height } as ChainState,
    }),
    namespace: async () => ({ kind: 'ok', value: { header: namespace, data: namespace } }),
    blocks: async (heights) =>
      heights.map((height) => {
        const value = blocks.find(({ header }) => header.height === height)
        return value === undefined ? { kind: 'missing' } : { kind: 'ok', value }
      }),
  }) as NodeRpc

const witnessOf = (stores: Record<string, Block[]>, more: Partial<Sources> = {}) =>
  new Witness({
    names: ['a', 'b'],
    rpcOf: (host) => (stores[host] === undefined ? closed : serving(stores[host])),
    raftLogOf: () => '',
    openDa: () => Promise.reject(new Error('closed')),
    ...more,
  })

const heightsBy = async (witness: Witness) =>
  (await witness.signedTwice()).map((line) => Number(/\d+/.exec(line)))

test('it throws when it reads nothing, also after an earlier reading', async () => {
  const stores: Record<string, Block[]> = { a: branch(3) }
  const witness = witnessOf(stores)
  expect([await witness.signedTwice(), witness.unread]).toEqual([[], ['Raft log', 'DA']])
  delete stores['a']
  await expect(witness.signedTwice()).rejects.toThrow('read no block')
})

test('two stores differ far below their heads', async () => {
  expect(await heightsBy(witnessOf({ a: branch(130), b: branch(4, 3) }))).toEqual([3, 4])
})

test('a store has lost blocks since the last reading, and made others', async () => {
  const stores = { a: branch(5) }
  const witness = witnessOf(stores)
  expect(await heightsBy(witness)).toEqual([])
  stores.a = branch(130, 4)
  expect(await heightsBy(witness)).toEqual([4, 5])
})

test('a block does not link to the one below it', async () => {
  expect(await heightsBy(witnessOf({ a: [...branch(3), ...branch(5, 3).slice(3)] }))).toEqual([3])
})

test('a store differs from a Raft log; its newest block, 35, may be uncommitted and does not count', async () => {
  const log = join(scratch(), 'raft-log.db')
  writeFileSync(
    log,
    gunzipSync(readFileSync(join(import.meta.dirname, '../fixtures/evnode/raft/raft-log.db.gz'))),
  )
  expect(await heightsBy(witnessOf({ a: branch(36).slice(33) }, { raftLogOf: () => log }))).toEqual([33, 34])
})

const headerBlob = ({ header }: Block) => encodeHeaderBlob(header, Buffer.alloc(32), () => Buffer.alloc(64))
const dataBlob = ({ header }: Block) =>
  encodeDataBlob(
    { header, signature: '', signerPubKey: '', lastDataHash: '', transactions: ['AA=='] },
    { publicKey: Buffer.alloc(32), sign: () => Buffer.alloc(64) },
  )
const bothBlobs = (blocks: readonly Block[]) => [...blocks.map(headerBlob), ...blocks.map(dataBlob)]

/** The batches are at the DA heights from 2 on. */
async function daWith(...batches: Buffer[][]) {
  const da = await startDa({
    host: '127.0.0.1',
    port: 0,
    blockTimeMs: 60_000,
    logFile: join(scratch(), 'da.log'),
  })
  onTestFinished(() => da.close())
  for (const batch of batches) {
    const blobs = batch.map((one) => ({
      namespace: Buffer.from(namespace, 'hex').toString('base64'),
      data: one.toString('base64'),
    }))
    await fetch(`http://127.0.0.1:${da.port}`, {
      method: 'POST',
      body: JSON.stringify({ id: 1, method: 'blob.Submit', params: [blobs] }),
    })
  }
  return { da, openDa: async () => connect(da.port, '127.0.0.1') }
}

test('DA has a header that no store has', async () => {
  const { openDa } = await daWith(branch(3, 3).map(headerBlob))
  expect(await heightsBy(witnessOf({ a: branch(5) }, { openDa }))).toEqual([3])
})

/** Nodes at block 3 with these included heights. They claim to have seen every blob at DA height 2. */
const including = (heights: Record<string, number>, openDa: Sources['openDa']) =>
  witnessOf(
    {},
    {
      openDa,
      rpcOf: (host) => {
        const included = heights[host]
        if (included === undefined) return closed
        return {
          ...serving(branch(3)),
          counter: async (key) => ({ kind: 'ok', value: key === 'd' ? included : 2 }),
        }
      },
    },
  )

test('the included height of each running node must pass the head', async () => {
  const { openDa } = await daWith(bothBlobs(branch(4)))
  const heights = { a: 4, b: 3 }
  expect(await including(heights, openDa).notFinal(0)).toEqual([
    'the included height of b is 3, and has not passed 3',
  ])
  setTimeout(() => Object.assign(heights, { b: 4 }), 100)
  expect(await including(heights, openDa).notFinal()).toEqual([])
  expect(await including({ a: 4 }, openDa).notFinal(0)).toEqual([])
  await expect(including({}, openDa).notFinal(0)).rejects.toThrow('no running node')
})

test.each([
  ['header', dataBlob],
  ['data', headerBlob],
])('DA lacks the %s of an included block', async (item, otherBlob) => {
  const { openDa } = await daWith(bothBlobs(branch(2)), branch(4).map(otherBlob))
  expect(await including({ a: 4 }, openDa).notFinal(0)).toEqual([
    `a calls block 3 included, but DA lacks its ${item}`,
  ])
})

test('a node is not blamed for what DA has pruned', async () => {
  const { da, openDa } = await daWith(bothBlobs(branch(2)), bothBlobs(branch(3).slice(2)))
  Object.assign(da, { window: 100, tail: 3 })
  expect(await including({ a: 3 }, openDa).falselyIncluded()).toEqual([])
})

test('nor for what a local DA has lost at its restart', async () => {
  let now = await daWith(bothBlobs(branch(1)))
  const witness = including({ a: 4 }, () => now.openDa())
  await witness.read()
  now = await daWith(bothBlobs(branch(4).slice(3)))
  expect(await witness.falselyIncluded()).toEqual([])
})
