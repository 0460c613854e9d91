// Writes tables in the format of Badger 4, the real node's database. A chain needs years to get thousands by itself.
import { randomBytes } from 'node:crypto'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Above the numbers of a new chain's own tables. */
const firstId = 1_000
const lowestLevel = 6
const valueBytes = 3_800

/** Adds tables of one key each to a closed database. Their keys sort after the node's own, so it never merges them. */
export function addTables(dir: string, count: number): void {
  const changes = Array.from({ length: count }, (_, k) => {
    const name = String(firstId + k).padStart(6, '0')
    writeFileSync(join(dir, `${name}.sst`), table(`~ballast/${name}`))
    // Protobuf: one change with id and level.
    const created = [0x08, ...varint(firstId + k), 0x18, lowestLevel]
    return Buffer.from([0x0a, created.length, ...created])
  })
  const set = Buffer.concat(changes)
  appendFileSync(join(dir, 'MANIFEST'), Buffer.concat([big32(set.length), big32(crc32c(set)), set]))
}

function table(name: string): Buffer {
  const versionOne = Buffer.from('fffffffffffffffe', 'hex')
  const key = Buffer.concat([Buffer.from(name), versionOne])
  const entry = [little(2, 0, key.length), key, Buffer.alloc(3), randomBytes(valueBytes)]
  const entries = Buffer.concat([...entry, little(4, 0), big32(1)])
  const block = Buffer.concat([entries, checksum(entries)])
  const index = indexOf(key, block.length)
  return Buffer.concat([block, index, big32(index.length), checksum(index)])
}

/** A FlatBuffer that lists one block. */
function indexOf(key: Buffer, blockBytes: number): Buffer {
  const root = little(4, 12)
  const [indexFields, index] = [little(2, 6, 8, 4, 0), little(4, 8, 4)]
  const blocks = little(4, 1, 16)
  const [blockFields, block] = [little(2, 10, 16, 4, 8, 12, 0), little(4, 12, 12, 0, blockBytes)]
  return Buffer.concat([root, indexFields, index, blocks, blockFields, block, little(4, key.length), key])
}

function checksum(bytes: Buffer): Buffer {
  const message = Buffer.from([0x10, ...varint(crc32c(bytes))])
  return Buffer.concat([message, big32(message.length)])
}

function crc32c(bytes: Buffer): number {
  let crc = ~0
  for (const byte of bytes) {
    crc ^= byte
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (0x82f63b78 & -(crc & 1))
  }
  return ~crc >>> 0
}

const varint = (value: number): number[] =>
  value < 128 ? [value] : [(value & 127) | 128, ...varint(value >>> 7)]

function little(width: 2 | 4, ...values: number[]): Buffer {
  const bytes = Buffer.alloc(width * values.length)
  for (const [k, value] of values.entries()) bytes.writeUIntLE(value, k * width, width)
  return bytes
}

const big32 = (value: number) => little(4, value).swap32()
