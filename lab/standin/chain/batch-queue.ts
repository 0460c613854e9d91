import { encodeQueued, queuePrefix, transactionsIn } from '../../../src/evnode/store/queue.ts'
import type { Database } from '../store/database.ts'

/** The real node's limit of batches. */
const batchesMax = 1_000
const firstNumber = 0x8000000000000000n
/** A block takes no further batch when it has this many transactions. */
const perBlock = 1_000

interface Batch {
  readonly key: string
  /** Base64. */
  readonly transactions: readonly string[]
}

/**
 * The transactions that wait for a block, in the store. It is loaded once, at the start of the process, and a follower
 * never changes it. So every node with a copy of the store seals them at its first lead (node.md: Queue).
 */
export class BatchQueue {
  readonly #database: Database
  readonly #batches: Batch[] = []
  readonly #known = new Set<string>()
  #taken = 0
  #next = firstNumber

  /** `sealed` are the transactions of the store's last block, which a kill may have left in the queue. */
  constructor(database: Database, sealed: readonly string[]) {
    this.#database = database
    const inLastBlock = new Set(sealed)
    for (const key of database.keys(queuePrefix).sort()) {
      const stored = transactionsIn(database.get(key) ?? Buffer.alloc(0)) ?? []
      const left = stored.map((one) => one.toString('base64')).filter((one) => !inLastBlock.has(one))
      if (left.length === 0) database.write([{ key }])
      else this.#keep(key, left, left.length < stored.length)
      this.#next = BigInt(`0x${key.slice(queuePrefix.length)}`) + 1n
    }
  }

  /** Adds those that do not wait already, as one batch. Throws when the queue is full. */
  add(transactions: readonly string[]): void {
    const fresh = [...new Set(transactions)].filter((one) => !this.#known.has(one))
    if (fresh.length === 0) return
    if (this.#batches.length >= batchesMax) throw new Error('batch queue is full')
    this.#keep(`${queuePrefix}${this.#next.toString(16)}`, fresh, true)
    this.#next += 1n
  }

  /** The transactions of the next block. They stay in the store until `acknowledge`. */
  take(): readonly string[] {
    let transactions: readonly string[] = []
    this.#taken = 0
    for (const batch of this.#batches) {
      if (transactions.length >= perBlock) break
      transactions = transactions.concat(batch.transactions)
      this.#taken += 1
    }
    return transactions
  }

  /** Deletes the batches that were taken last, because their block is stored. */
  acknowledge(): void {
    const done = this.#batches.splice(0, this.#taken)
    this.#taken = 0
    if (done.length > 0) this.#database.write(done.map(({ key }) => ({ key })))
    for (const one of done.flatMap(({ transactions }) => transactions)) this.#known.delete(one)
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0
  }

  #keep(key: string, transactions: readonly string[], writes: boolean): void {
    if (writes)
      this.#database.write([
        { key, value: encodeQueued(transactions.map((one) => Buffer.from(one, 'base64'))) },
      ])
    this.#batches.push({ key, transactions })
    for (const one of transactions) this.#known.add(one)
  }
}
