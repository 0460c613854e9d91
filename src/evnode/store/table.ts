/** The entries with a prefix in a table of the database (badger v4.5.1, table/builder.go). Keys are latin1. */
import { fieldsOf, readVarint } from '../wire.ts'
import { crc32c, type Reading, together, Unreadable, whole } from './reading.ts'
import { unsnap } from './snappy.ts'
import { immutableSuffix, valueLogSuffix } from './store.ts'

export interface Entry {
  readonly key: string
  /** Grows with every write to the database. */
  readonly version: bigint
  readonly kind: 'value' | 'pointer' | 'deleted'
  readonly bytes: Buffer
}

export interface Block {
  /** Its first key, with the version. */
  readonly first: Buffer
  readonly at: number
  readonly length: number
}

export interface Table {
  readonly number: number
  readonly isUncompressed: boolean
  readonly newestVersion: bigint
  /** The blocks that may have keys with the prefix, in order, and the next one, whose checksum proves their end. */
  readonly blocks: readonly Block[]
}

const versionBytes = 8
const [isDeleted, isPointer] = [1, 2]
const tailBytes = 8 * 1024

/** So much of a table's beginning shows its first key, or enough of it. */
export const tableHeadBytes = 128

const fileOf = (number: number, suffix: string) => `${String(number).padStart(6, '0')}.${suffix}`
export const tableFile = (number: number) => fileOf(number, immutableSuffix)
const keyOf = (versioned: Buffer) => versioned.toString('latin1', 0, versioned.length - versionBytes)

/** The first key of a table, perhaps cut off, from its head. No checksum covers so little. */
export function firstKeyIn(head: Buffer, isUncompressed = false): string {
  const plain = isUncompressed ? head : unsnap(head, tableHeadBytes)
  return plain.toString('latin1', 4, 4 + plain.readUInt16LE(2) - versionBytes)
}

/** An index of which only parts were read; throws RangeError for the others. It is a flatbuffer. */
class Index {
  readonly parts: { readonly at: number; readonly bytes: Buffer }[] = []

  find(at: number, length: number): Buffer | undefined {
    const part = this.parts.find((one) => one.at <= at && at + length <= one.at + one.bytes.length)
    return part?.bytes.subarray(at - part.at, at - part.at + length)
  }

  bytes(at: number, length: number): Buffer {
    const bytes = this.find(at, length)
    if (bytes === undefined) throw new RangeError('outside of the index')
    return bytes
  }

  number(at: number | undefined): number {
    return at === undefined ? 0 : this.bytes(at, 4).readUInt32LE()
  }

  follow(at: number | undefined): number {
    if (at === undefined) throw new RangeError('a field is missing')
    return at + this.number(at)
  }

  /** The place of a record's field; undefined for one with its default. */
  field(record: number, field: number): number | undefined {
    const layout = record - this.bytes(record, 4).readInt32LE()
    if (4 + 2 * field >= this.bytes(layout, 2).readUInt16LE()) return undefined
    const offset = this.bytes(layout + 4 + 2 * field, 2).readUInt16LE()
    return offset === 0 ? undefined : record + offset
  }
}

/** Reads little of the index: it is written backwards, so the last blocks come first, after a large filter. */
export function* openTable(number: number, prefix: string, isUncompressed = false): Reading<Table> {
  const file = tableFile(number)
  const [tail] = yield [{ file, at: -tailBytes, length: tailBytes }]
  if (!tail) throw new Unreadable(`${file} is missing`)
  const index = new Index()
  index.parts.push({ at: tail.size - tail.bytes.length, bytes: tail.bytes })
  function* load(at: number, length: number): Reading<void> {
    if (!index.find(at, length)) index.parts.push({ at, bytes: yield* whole({ file, at, length }) })
  }
  const end = tail.size - 8 - index.bytes(tail.size - 4, 4).readUInt32BE()
  const start = end - index.bytes(end, 4).readUInt32BE()
  yield* load(start, Math.min(128, end - start))
  const root = index.follow(start)
  const list = index.follow(index.field(root, 0))
  const versionAt = index.field(root, 2)
  const newestVersion = versionAt === undefined ? 0n : index.bytes(versionAt, 8).readBigUInt64LE()
  yield* load(list, Math.min(end - list, Math.floor((end - list) / 8) + tailBytes))
  try {
    return { number, isUncompressed, newestVersion, blocks: blocksWith(index, list, start, prefix) }
  } catch (thrown) {
    if (!(thrown instanceof RangeError)) throw thrown
    yield* load(list, end - list)
    return { number, isUncompressed, newestVersion, blocks: blocksWith(index, list, start, prefix) }
  }
}

/** Most of the index is not read, so its checksum is of no use: the blocks must join up, from the index backwards. */
function blocksWith(index: Index, list: number, dataEnd: number, prefix: string): Block[] {
  const blocks: Block[] = []
  let next = dataEnd
  for (let k = index.number(list); next > 0; k -= 1) {
    const record = index.follow(list + 4 * k)
    const keyAt = index.follow(index.field(record, 0))
    const first = index.bytes(keyAt + 4, index.number(keyAt))
    const [at, length] = [index.number(index.field(record, 1)), index.number(index.field(record, 2))]
    if (length === 0 || at + length !== next) throw new RangeError('the blocks do not join up')
    next = at
    const key = keyOf(first)
    if (key > prefix && !key.startsWith(prefix)) blocks.length = 0
    blocks.push({ first, at, length })
    if (key < prefix) break
  }
  return blocks.reverse()
}

/** All entries of successive blocks: by key, and the newest version of a key first. */
export function* entriesOf({ number, isUncompressed }: Table, blocks: readonly Block[]): Reading<Entry[]> {
  const [first, last] = [blocks[0], blocks.at(-1)]
  if (first === undefined || last === undefined) return []
  const file = tableFile(number)
  const bytes = yield* whole({ file, at: first.at, length: last.at + last.length - first.at })
  return blocks.flatMap((block) => {
    const stored = bytes.subarray(block.at - first.at, block.at - first.at + block.length)
    const plain = isUncompressed ? stored : unsnap(stored)
    const end = plain.length - 4 - plain.readUInt32BE(plain.length - 4)
    const sum = fieldsOf(plain.subarray(end, -4))?.find((field) => field.number === 2)?.varint ?? 0n
    const isRight = plain.subarray(4, 4 + plain.readUInt16LE(2)).equals(block.first)
    if (!isRight || Number(sum) !== crc32c(plain.subarray(0, end))) throw new Unreadable(`${file} is damaged`)
    return entriesIn(plain.subarray(0, end), block.first)
  })
}

function entriesIn(block: Buffer, base: Buffer): Entry[] {
  const count = block.readUInt32BE(block.length - 4)
  const places = block.length - 4 - 4 * count
  const startOf = (k: number) => (k === count ? places : block.readUInt32LE(places + 4 * k))
  return Array.from({ length: count }, (_, k) => {
    const entry = block.subarray(startOf(k), startOf(k + 1))
    const valueAt = 4 + entry.readUInt16LE(2)
    const key = Buffer.concat([base.subarray(0, entry.readUInt16LE(0)), entry.subarray(4, valueAt)])
    const flags = entry.readUInt8(valueAt)
    return {
      key: keyOf(key),
      version: BigInt.asUintN(64, ~key.readBigUInt64BE(key.length - versionBytes)),
      kind: flags & isDeleted ? 'deleted' : flags & isPointer ? 'pointer' : 'value',
      // After the flags come a byte of the user and the time of expiry.
      bytes: entry.subarray(readVarint(entry, valueAt + 2)?.end),
    }
  })
}

/** The values of entries; one of a megabyte or more lies in a value log. */
export const valuesOf = (entries: readonly Entry[]): Reading<Buffer[]> => together(entries.map(readValue))

function* readValue({ kind, bytes }: Entry): Reading<Buffer> {
  if (kind !== 'pointer') return bytes
  const file = fileOf(bytes.readUInt32LE(0), valueLogSuffix)
  const record = yield* whole({ file, length: bytes.readUInt32LE(4), at: bytes.readUInt32LE(8) })
  const body = record.subarray(0, -4)
  const length = readVarint(body, readVarint(body, 2)?.end ?? 0)
  if (length === undefined || crc32c(body) !== record.readUInt32BE(body.length))
    throw new Unreadable(`${file} is damaged`)
  return body.subarray(body.length - Number(length.value))
}
