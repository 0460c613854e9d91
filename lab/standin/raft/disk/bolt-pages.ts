/** The pages of a bolt file with one bucket, `logs`, whose keys are indexes. */

export const pageBytes = 4096
/** After the two meta pages come the empty list of free pages and the leaf that names the bucket. */
export const [freePage, bucketsPage, firstTreePage] = [2, 3, 4]

const magic = 0xed0cdaed
const flags = { branch: 0x01, leaf: 0x02, meta: 0x04, free: 0x10 } as const
const [headerBytes, elementBytes, keyBytes] = [16, 16, 8]
const bucketName = Buffer.from('logs')

function emptyPage(id: number, kind: keyof typeof flags, pages = 1): Buffer {
  const page = Buffer.alloc(pages * pageBytes)
  page.writeBigUInt64LE(BigInt(id))
  page.writeUInt16LE(flags[kind], 8)
  page.writeUInt32LE(pages - 1, 12)
  return page
}

/** Transactions take turns on the two meta pages. `pages` is the number of pages in use. */
export function metaPage(transaction: number, pages: number): Buffer {
  const page = emptyPage(transaction % 2, 'meta')
  page.writeUInt32LE(magic, 16)
  page.writeUInt32LE(2, 20)
  page.writeUInt32LE(pageBytes, 24)
  page.writeBigUInt64LE(BigInt(bucketsPage), 32)
  page.writeBigUInt64LE(BigInt(freePage), 48)
  page.writeBigUInt64LE(BigInt(pages), 56)
  page.writeBigUInt64LE(BigInt(transaction), 64)
  page.writeBigUInt64LE(fnv1a(page.subarray(16, 72)), 72)
  return page
}

function fnv1a(bytes: Buffer): bigint {
  let hash = 0xcbf29ce484222325n
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n)
  return hash
}

export const freeListPage = () => emptyPage(freePage, 'free')

/** The leaf whose one element is the bucket, with the top page of its tree. */
export function bucketsLeaf(top: number): Buffer {
  const page = emptyPage(bucketsPage, 'leaf')
  page.writeUInt16LE(1, 10)
  const isBucket = 1
  for (const [k, value] of [isBucket, elementBytes, bucketName.length, 16].entries())
    page.writeUInt32LE(value, headerBytes + 4 * k)
  bucketName.copy(page, headerBytes + elementBytes)
  page.writeBigUInt64LE(BigInt(top), headerBytes + elementBytes + bucketName.length)
  return page
}

/**
 * A page of the tree that only grows. It has room for its elements before the first key, so nothing in it ever moves,
 * and a reader that comes back finds what it found.
 */
export class TreePage {
  readonly id: number
  readonly bytes: Buffer
  readonly #countMax: number
  #count = 0
  #end: number

  private constructor(id: number, kind: 'branch' | 'leaf', countMax: number, firstBytes: number) {
    this.id = id
    this.#countMax = countMax
    this.#end = headerBytes + countMax * elementBytes
    this.bytes = emptyPage(id, kind, Math.ceil((this.#end + keyBytes + firstBytes) / pageBytes))
  }

  /** A leaf is as many pages long as its first value needs. */
  static leaf(id: number, firstBytes: number): TreePage {
    return new TreePage(id, 'leaf', 16, firstBytes)
  }

  static branch(id: number): TreePage {
    return new TreePage(id, 'branch', Math.floor((pageBytes - headerBytes) / (elementBytes + keyBytes)), 0)
  }

  /** Later values must fit in the first page, because a disk writes only one page as a whole. */
  hasRoomFor(valueBytes: number): boolean {
    const bytesMax = this.#count === 0 ? this.bytes.length : pageBytes
    return this.#count < this.#countMax && this.#end + keyBytes + valueBytes <= bytesMax
  }

  addValue(key: number, value: Buffer): void {
    const { element, position } = this.#add(key)
    this.bytes.writeUInt32LE(position, element + 4)
    this.bytes.writeUInt32LE(keyBytes, element + 8)
    this.bytes.writeUInt32LE(value.length, element + 12)
    this.#end += value.copy(this.bytes, this.#end)
  }

  addChild(key: number, child: number): void {
    const { element, position } = this.#add(key)
    this.bytes.writeUInt32LE(position, element)
    this.bytes.writeUInt32LE(keyBytes, element + 4)
    this.bytes.writeBigUInt64LE(BigInt(child), element + 8)
  }

  #add(key: number): { readonly element: number; readonly position: number } {
    const element = headerBytes + this.#count * elementBytes
    const position = this.#end - element
    this.#end = this.bytes.writeBigUInt64BE(BigInt(key), this.#end)
    this.#count += 1
    this.bytes.writeUInt16LE(this.#count, 10)
    return { element, position }
  }
}

/** The values in a file of these pages, by rising key. Throws for other bytes. */
export function valuesIn(file: Buffer): Buffer[] {
  if (file.length < firstTreePage * pageBytes || file.readUInt32LE(16) !== magic)
    throw new Error('invalid database')
  const [bucket = Buffer.alloc(0)] = valuesBelow(file, bucketsPage)
  return valuesBelow(file, Number(bucket.readBigUInt64LE()))
}

function valuesBelow(file: Buffer, id: number): Buffer[] {
  const at = id * pageBytes
  const kind = file.readUInt16LE(at + 8)
  const count = file.readUInt16LE(at + 10)
  const elements = Array.from({ length: count }, (_, k) => at + headerBytes + k * elementBytes)
  if (kind === flags.branch)
    return elements.flatMap((element) => valuesBelow(file, Number(file.readBigUInt64LE(element + 8))))
  if (kind !== flags.leaf) throw new Error('invalid database')
  return elements.map((element) => {
    const value = element + file.readUInt32LE(element + 4) + file.readUInt32LE(element + 8)
    return file.subarray(value, value + file.readUInt32LE(element + 12))
  })
}
