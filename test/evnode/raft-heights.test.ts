// The highest block in a Raft log, read from a few ranges of the file: a real log, one with large blocks, and the
// simulation's.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import type { ReadRanges } from '../../src/evnode/store/bolt.ts'
import { highestInRaftLog } from '../../src/evnode/store/raft-heights.ts'
import { joiningNear } from '../../src/host/raft-heights.ts'

const real = gunzipSync(
  readFileSync(join(import.meta.dirname, '..', 'fixtures', 'evnode', 'raft/raft-log.db.gz')),
)

async function highestIn(file: Buffer): Promise<{ height: number | null; read: number }> {
  let read = 0
  const height = await highestInRaftLog((ranges) => {
    const parts = ranges.map(({ at, length }) => file.subarray(at, at + length))
    for (const part of parts) read += part.length
    return Promise.resolve(parts)
  }, file.length)
  return { height, read }
}

const pageBytes = 4096

/** A bolt file with one leaf that has these values, whatever their size. */
function bolt(values: readonly Buffer[]): Buffer {
  const meta = (id: number, txid: number): Buffer => {
    const page = Buffer.alloc(pageBytes)
    page.writeUInt16LE(4, 8)
    page.writeUInt32LE(0xed0cdaed, 16)
    page.writeUInt32LE(2, 20)
    page.writeUInt32LE(pageBytes, 24)
    page.writeBigUInt64LE(2n, 32)
    page.writeBigUInt64LE(BigInt(txid), 64)
    page.writeBigUInt64LE(BigInt(id), 0)
    return page
  }
  const leaf = (elements: readonly (readonly [key: Buffer, value: Buffer])[]): Buffer => {
    const head = Buffer.alloc(16 + elements.length * 16)
    head.writeUInt16LE(2, 8)
    head.writeUInt16LE(elements.length, 10)
    let at = head.length
    for (const [i, [key, value]] of elements.entries()) {
      const element = 16 + i * 16
      head.writeUInt32LE(Number(String(key) === 'logs'), element)
      head.writeUInt32LE(at - element, element + 4)
      head.writeUInt32LE(key.length, element + 8)
      head.writeUInt32LE(value.length, element + 12)
      at += key.length + value.length
    }
    const all = Buffer.concat([head, ...elements.flat()])
    return Buffer.concat([all, Buffer.alloc(-all.length & (pageBytes - 1))])
  }
  const bucket = Buffer.alloc(16)
  bucket.writeBigUInt64LE(3n, 0)
  const keys = values.map((_, i) => Buffer.from([0, 0, 0, 0, 0, 0, 0, i + 1]))
  return Buffer.concat([
    meta(0, 4),
    meta(1, 5),
    leaf([[Buffer.from('logs'), bucket]]),
    leaf(values.map((value, i) => [keys[i] as Buffer, value])),
  ])
}

/** A Raft entry of this many extra bytes around a block of a height. */
function entry(height: number, more: number): Buffer {
  const data = Buffer.concat([Buffer.from([0x08, 0x80 | (height & 127), height >> 7]), Buffer.alloc(more)])
  const size = Buffer.alloc(4)
  size.writeUInt32BE(data.length)
  return Buffer.concat([
    Buffer.from('\x82\xa4Data\xc6', 'latin1'),
    size,
    data,
    Buffer.from('\xa4Type\x00', 'latin1'),
  ])
}

test('the log of a real node is read in a few ranges', async () => {
  const { height, read } = await highestIn(real)
  expect(height).toBe(35)
  expect(read).toBeLessThan(real.length)
})

test('of blocks larger than a page only the beginning is read', async () => {
  const { height, read } = await highestIn(bolt([entry(300, 200_000), entry(301, 300_000)]))
  expect(height).toBe(301)
  expect(read).toBeLessThan(20_000)
})

test('a leader that proposes an old block again does not hide the higher one', async () => {
  expect((await highestIn(bolt([entry(211, 10), entry(212, 10), entry(208, 10)]))).height).toBe(212)
})

test('the simulation has one entry a line; an incomplete line does not count', async () => {
  const lines = [6, 7, 8].map(
    (height) => `${JSON.stringify({ kind: 'block', block: { header: { height } } })}\n`,
  )
  const noop = `${JSON.stringify({ kind: 'noop', index: 9 })}\n`
  expect((await highestIn(Buffer.from(`${lines.join('')}${noop}{"kind":"blo`))).height).toBe(8)
})

test('a log without a block has none; a file that is not a log does not count as an empty one', async () => {
  expect((await highestIn(Buffer.alloc(0))).height).toBe(0)
  expect((await highestIn(Buffer.alloc(8192, 7))).height).toBeNull()
  expect((await highestIn(real.subarray(0, 12_000))).height).toBeNull()
  const damaged = Buffer.from(real)
  damaged.fill(0, 2 * pageBytes)
  expect((await highestIn(damaged)).height).toBeNull()
})

test('a damaged log is read to an end, whatever it contains, and only a small part of it', () =>
  fc.assert(
    fc.asyncProperty(
      fc.array(fc.tuple(fc.nat(real.length - 1), fc.uint8Array({ minLength: 1, maxLength: 64 })), {
        maxLength: 40,
      }),
      fc.nat(real.length),
      async (damages, cut) => {
        const file = Buffer.from(real)
        for (const [at, bytes] of damages) file.set(bytes.subarray(0, file.length - at), at)
        const { height, read } = await highestIn(file.subarray(0, Math.max(cut, file.length / 2)))
        expect(height === null || height >= 0).toBe(true)
        expect(read).toBeLessThan(64 * real.length)
      },
    ),
  ))

test('a log whose pages refer to each other in a circle has an end', async () => {
  const file = bolt([entry(7, 10)])
  // The page with the entries becomes a branch that refers to itself.
  const at = 3 * pageBytes
  file.writeUInt16LE(1, at + 8)
  file.writeUInt16LE(200, at + 10)
  for (let i = 0; i < 200; i++) file.writeBigUInt64LE(3n, at + 16 + i * 16 + 8)
  const { height, read } = await highestIn(file)
  expect(height).toBeNull()
  expect(read).toBeLessThan(5_000 * pageBytes)
})

/** The node ends a transaction right after the first look at the meta pages, and the tree has other pages then. */
function writtenMeanwhile(before: Buffer, after: Buffer): ReadRanges {
  after.writeBigUInt64LE(6n, 64)
  let file = before
  return async (ranges) => {
    const parts = ranges.map(({ at, length }) => file.subarray(at, at + length))
    if (ranges.some(({ at, length }) => at + length > pageBytes)) file = after
    return parts
  }
}

test('a root page that the running node has reused for entries makes the log unknown, not empty', async () => {
  const file = bolt([entry(7, 10)])
  file.copy(file, 2 * pageBytes, 3 * pageBytes)
  expect((await highestIn(file)).height).toBeNull()
  expect(await highestInRaftLog(writtenMeanwhile(bolt([entry(7, 10)]), file), file.length, 1, 0)).toBe(0)
  // Where no node writes, the same page is damage.
  expect(await highestInRaftLog(writtenMeanwhile(file, file), file.length, 1, 0)).toBeNull()
})

test('a page that the running node has reused for older entries gives no height', async () => {
  const [before, after] = [bolt([entry(1657, 10)]), bolt([entry(1561, 10)])]
  expect(await highestInRaftLog(writtenMeanwhile(before, after), before.length)).toBeNull()
})

test('ranges that lie close together are read as one, and each gets its own bytes', async () => {
  const file = Buffer.from(Array.from({ length: 2_000_000 }, (_, k) => k % 251))
  const piece = ({ at, length }: { at: number; length: number }) => file.subarray(at, at + length)
  const ranges = [40_960, 0, 100, 8_192, 1_999_000, 2_000_100].map((at) => ({ at, length: 4_096 }))
  const read = joiningNear(async (spans) => {
    expect(spans).toHaveLength(2)
    return spans.map(piece)
  })
  expect(await read(ranges)).toEqual(ranges.map(piece))
})
