import { blockHash } from '../../../src/evnode/block.ts'
import { isObject } from '../../../src/evnode/json.ts'
import { type BlockPart, blockParts, encodeMarks, marksKeyOf } from '../../../src/evnode/store/da-marks.ts'
import type { Change } from '../store/batch.ts'
import { Database } from '../store/database.ts'
import { BatchQueue } from './batch-queue.ts'
import { DaMarks } from './da-marks.ts'
import { dataHashOfBlock, type Parent, type SignedBlock } from './signed-block.ts'

/** The state after the newest block. */
export interface Head extends Parent {
  /** Nanoseconds since 1970, in decimal. */
  readonly timeNs: string
}

/** The input of a block, kept from before its signature until the block is stored. */
export interface PendingBlock {
  readonly height: number
  /** Nanoseconds since 1970, in decimal. */
  readonly timeNs: string
  readonly transactions: readonly string[]
}

/** How many blocks to keep in memory, for followers and watchers. */
const cachedBlocks = 64

/** The chain in its database: blocks by height, the state after the newest, and counters. */
export class ChainStore {
  /** Saved only at a clean stop (node.md: DA-included height). */
  readonly daMarks: DaMarks
  readonly #database: Database
  readonly #cache = new Map<number, SignedBlock>()
  #head: Head

  constructor(dir: string) {
    this.#database = new Database(dir)
    this.#head = this.#readHead()
    const saved = (part: BlockPart) => marksIn(this.#savedMarks(part))
    this.daMarks = new DaMarks({ header: saved('header'), data: saved('data') })
  }

  /** Height 0 and empty hashes before the first block. */
  get head(): Head {
    return this.#head
  }

  block(height: number): SignedBlock | undefined {
    const cached = this.#cache.get(height)
    if (cached !== undefined) return cached
    const text = this.#database.get(blockKey(height))?.toString()
    return text === undefined ? undefined : (JSON.parse(text) as SignedBlock)
  }

  /** Appends the block after the head; `appHash` is the state root after it. */
  append(block: SignedBlock, appHash: string): void {
    const { height, timeNs } = block.header
    this.#head = { height, hash: blockHash(block.header), dataHash: dataHashOfBlock(block), appHash, timeNs }
    this.#database.write([
      { key: blockKey(height), value: Buffer.from(JSON.stringify(block)) },
      { key: 's', value: Buffer.from(JSON.stringify(this.#head)) },
    ])
    this.#cache.set(height, block)
    this.#cache.delete(height - cachedBlocks)
  }

  /** Sets the state before the first block; a chain with blocks has its own. */
  found(appHash: string): void {
    if (this.#head.height === 0) this.#head = { ...this.#head, appHash }
  }

  loadQueue(): BatchQueue {
    return new BatchQueue(this.#database, this.block(this.#head.height)?.transactions ?? [])
  }

  /** The unfinished block of an earlier process, if it is the next one. */
  get pending(): PendingBlock | undefined {
    const text = this.#database.get(pendingKey)?.toString()
    const pending = text === undefined ? undefined : (JSON.parse(text) as PendingBlock)
    return pending?.height === this.#head.height + 1 ? pending : undefined
  }

  /**
   * On the disk before the signature, so that the next process on this store makes exactly the same block
   * (node.md: Path of a block).
   */
  setPending(pending: PendingBlock): void {
    this.#database.write([{ key: pendingKey, value: Buffer.from(JSON.stringify(pending)) }])
  }

  /** Removes the blocks above a height. The executor has a rollback of its own. */
  rollBackTo(height: number): void {
    const kept = this.block(height)
    const changes: Change[] = []
    for (let at = height + 1; at <= this.#head.height; at += 1) {
      changes.push({ key: blockKey(at) })
      this.daMarks.forget(at)
    }
    if (kept === undefined) {
      changes.push({ key: 's' })
    } else {
      const appHash = this.block(height + 1)?.header.appHash ?? ''
      const head: Head = {
        height,
        hash: blockHash(kept.header),
        dataHash: dataHashOfBlock(kept),
        appHash,
        timeNs: kept.header.timeNs,
      }
      changes.push({ key: 's', value: Buffer.from(JSON.stringify(head)) })
    }
    this.#database.write(changes)
    if ((this.counter('d') ?? 0) > height) this.setCounters([['d', height]])
    this.#cache.clear()
    this.#head = this.#readHead()
  }

  /** A counter in the store's metadata; undefined before it is set. */
  counter(key: string): number | undefined {
    const bytes = this.#database.get(`m/${key}`)
    return bytes === undefined ? undefined : Number(bytes.readBigUInt64LE())
  }

  setCounters(counters: readonly (readonly [key: string, value: number])[]): void {
    this.#database.write(
      counters.map(([key, value]) => {
        const bytes = Buffer.alloc(8)
        bytes.writeBigUInt64LE(BigInt(value))
        return { key: `m/${key}`, value: bytes }
      }),
    )
  }

  saveMarks(): void {
    for (const part of blockParts) {
      const value = encodeMarks(this.daMarks.saved[part])
      // A store that was only opened gets no new table.
      if (!value.equals(this.#savedMarks(part)))
        this.#database.write([{ key: `m/${marksKeyOf(part)}`, value }])
    }
  }

  #savedMarks(part: BlockPart): Buffer {
    return this.#database.get(`m/${marksKeyOf(part)}`) ?? Buffer.alloc(0)
  }

  close(): void {
    this.saveMarks()
    this.#database.close()
  }

  abandon(): void {
    this.#database.abandon()
  }

  #readHead(): Head {
    const text = this.#database.get('s')?.toString()
    const head: unknown = text === undefined ? undefined : JSON.parse(text)
    return isObject(head)
      ? (head as unknown as Head)
      : { height: 0, hash: '', dataHash: '', appHash: '', timeNs: '0' }
  }
}

const pendingKey = 'm/pending_header'

const marksIn = (bytes: Buffer) =>
  Array.from(
    { length: bytes.length / 16 },
    (_, k) => [Number(bytes.readBigUInt64LE(16 * k)), Number(bytes.readBigUInt64LE(16 * k + 8))] as const,
  )

function blockKey(height: number): string {
  return `b/${height}`
}
