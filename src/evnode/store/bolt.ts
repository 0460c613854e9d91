/**
 * The part of the bolt file format that is needed for its last entries; raft-boltdb keeps Raft's log in it. Reads only.
 */

export interface Range {
  readonly at: number
  readonly length: number
}

/** Reads ranges of a file; a range beyond its end comes back shorter. */
export type ReadRanges = (ranges: readonly Range[]) => Promise<readonly Buffer[]>

const magic = 0xed0cdaed
const [isBranch, isLeaf] = [0x01, 0x02]
const isBucket = 0x01
const headerBytes = 16
const elementBytes = 16
/** How many pages of one level to request at once, and how deep a tree may be. */
const pagesAtOnce = 16
const depthMax = 12
/**
 * A damaged page may refer to those above it, so the number of pages is limited; the last entries never need this many.
 */
const pagesMax = 4096

interface Page {
  readonly at: number
  readonly bytes: Buffer
  readonly flags: number
  readonly count: number
}

/** Why a file is not a valid bolt file. */
export class NotBolt extends Error {}

/** A running node has written the file while it was read. */
export class WrittenMeanwhile extends NotBolt {}

interface Wanted {
  readonly max: number
  readonly headBytes: number
}

interface Meta {
  readonly pageBytes: number
  readonly root: number
  readonly transaction: bigint
}

/**
 * The last `max` entries of a bucket, the newest first, with the first `headBytes` of each value; empty when there is
 * no such bucket. Throws NotBolt for bytes that are not a bolt file. The file must not change meanwhile.
 */
export const lastEntries = async (read: ReadRanges, bucket: string, wanted: Wanted): Promise<Buffer[]> =>
  entriesBelow(await newestMeta(read), read, bucket, wanted)

/**
 * The same for a file that may change; it throws WrittenMeanwhile then. Bolt reuses the pages of a tree as soon as the
 * next transaction has ended, and a reused page looks like any other. So only the number of the transaction tells.
 */
export async function lastEntriesAtRest(read: ReadRanges, bucket: string, wanted: Wanted): Promise<Buffer[]> {
  const meta = await newestMeta(read)
  const [entries] = await Promise.allSettled([entriesBelow(meta, read, bucket, wanted)])
  if (entries.status === 'fulfilled' || isDamage(entries.reason))
    if ((await newestMeta(read)).transaction !== meta.transaction) throw new WrittenMeanwhile()
  if (entries.status === 'rejected') throw entries.reason
  return entries.value
}

/** The error is about the file's bytes, and not about the way to them. */
export const isDamage = (thrown: unknown) => thrown instanceof NotBolt || thrown instanceof RangeError

async function entriesBelow(
  { pageBytes, root }: Meta,
  read: ReadRanges,
  bucket: string,
  { max, headBytes }: Wanted,
): Promise<Buffer[]> {
  const top = await rootOf(read, pageBytes, root, bucket)
  if (top === null) return []
  const found: { readonly value: Range; readonly head: Buffer | null }[] = []
  await walkBack(read, pageBytes, [top], (page) => {
    for (let i = page.count - 1; i >= 0 && found.length < max; i--) {
      const { at, bytes } = elementOffsets(page, i)
      const length = Math.min(bytes, headBytes)
      const isHere = at + length <= page.bytes.length
      found.push({
        value: { at: page.at + at, length },
        head: isHere ? page.bytes.subarray(at, at + length) : null,
      })
    }
    return found.length < max
  })
  // A large value is in pages of its own after its element.
  const missing = found.filter(({ head }) => head === null)
  const heads = missing.length === 0 ? [] : await read(missing.map(({ value }) => value))
  return found.map((one) => one.head ?? heads[missing.indexOf(one)] ?? Buffer.alloc(0))
}

/** Two pages take turns in naming the root of the tree; the one of the later transaction counts. */
async function newestMeta(read: ReadRanges): Promise<Meta> {
  const [first = Buffer.alloc(0)] = await read([{ at: 0, length: 4096 + 80 }])
  const pageBytes = first.length >= 80 && first.readUInt32LE(16) === magic ? first.readUInt32LE(24) : 4096
  const [second = Buffer.alloc(0)] =
    pageBytes === 4096 ? [first.subarray(4096)] : await read([{ at: pageBytes, length: 80 }])
  const metas = [first, second].filter((page) => page.length >= 80 && page.readUInt32LE(16) === magic)
  const newest = metas.toSorted((a, b) => (a.readBigUInt64LE(64) < b.readBigUInt64LE(64) ? 1 : -1))[0]
  if (newest === undefined || pageBytes < 512 || pageBytes > 1 << 20) throw new NotBolt('it is no bolt file')
  return { pageBytes, root: Number(newest.readBigUInt64LE(32)), transaction: newest.readBigUInt64LE(64) }
}

/** The first page of a bucket; null when there is no such bucket. */
async function rootOf(
  read: ReadRanges,
  pageBytes: number,
  root: number,
  bucket: string,
): Promise<number | Page | null> {
  const [bytes = Buffer.alloc(0)] = await read([{ at: root * pageBytes, length: pageBytes }])
  const page = pageIn(bytes, root * pageBytes)
  for (let i = 0; i < page.count; i++) {
    // Raft's two buckets fit one leaf.
    if (page.flags !== isLeaf || bytes.readUInt32LE(headerBytes + i * elementBytes) !== isBucket)
      throw new NotBolt('its root names no buckets')
    const { at, key } = elementOffsets(page, i)
    if (bytes.toString('latin1', key, at) !== bucket) continue
    const first = Number(bytes.readBigUInt64LE(at))
    // A small bucket is inside its parent.
    return first === 0 ? pageIn(bytes.subarray(at + 16), page.at + at + 16) : first
  }
  return null
}

/** Calls `leaf` for each leaf page, the last one first, until it returns false. */
async function walkBack(
  read: ReadRanges,
  pageBytes: number,
  tops: readonly (number | Page)[],
  leaf: (page: Page) => boolean,
  walked = { depth: 0, pages: { seen: 0 } },
): Promise<boolean> {
  const { depth, pages } = walked
  if (depth > depthMax) throw new NotBolt('its tree is deeper than any')
  for (let left = [...tops]; left.length > 0; left = left.slice(0, -pagesAtOnce)) {
    const asked = left.slice(-pagesAtOnce)
    pages.seen += asked.length
    if (pages.seen > pagesMax) throw new NotBolt('its tree has no end')
    const numbers = asked.filter((one) => typeof one === 'number')
    const bytes =
      numbers.length === 0 ? [] : await read(numbers.map((at) => ({ at: at * pageBytes, length: pageBytes })))
    for (const one of asked.toReversed()) {
      const page =
        typeof one === 'number'
          ? pageIn(bytes[numbers.indexOf(one)] ?? Buffer.alloc(0), one * pageBytes)
          : one
      const goOn =
        page.flags === isLeaf
          ? leaf(page)
          : await walkBack(read, pageBytes, childrenOf(page), leaf, { depth: depth + 1, pages })
      if (!goOn) return false
    }
  }
  return true
}

function pageIn(bytes: Buffer, at: number): Page {
  if (bytes.length < headerBytes) throw new NotBolt('a page is cut off')
  const flags = bytes.readUInt16LE(8)
  const count = bytes.readUInt16LE(10)
  if (flags !== isBranch && flags !== isLeaf) throw new NotBolt('a page is neither branch nor leaf')
  if (headerBytes + count * elementBytes > bytes.length && count > 0) {
    // More elements than a page can hold would overflow; nothing that Raft writes does that.
    throw new NotBolt('a page has more elements than it can hold')
  }
  return { at, bytes, flags, count }
}

function childrenOf({ bytes, count }: Page): number[] {
  return Array.from({ length: count }, (_, i) =>
    Number(bytes.readBigUInt64LE(headerBytes + i * elementBytes + 8)),
  )
}

/**
 * Where key and value of a leaf's element begin, in bytes of its page and the following ones; `bytes` is the size of
 * the value.
 */
function elementOffsets(
  { bytes }: Page,
  i: number,
): { readonly key: number; readonly at: number; readonly bytes: number } {
  const element = headerBytes + i * elementBytes
  const key = element + bytes.readUInt32LE(element + 4)
  return { key, at: key + bytes.readUInt32LE(element + 8), bytes: bytes.readUInt32LE(element + 12) }
}
