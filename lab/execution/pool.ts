import { quantity, transactionHash } from './block.ts'
import type { Chain } from './chain.ts'

/** The most waiting transactions; further ones are refused. */
const transactionsMax = 10_000
/** The oldest filter makes room for a further one. */
const filtersMax = 16

/** Transactions from users and peers; they wait until a block of its chain contains them. */
export class Pool {
  /** Hears of each new transaction. */
  onAdded: (transaction: string) => void = () => undefined
  readonly #chain: Chain
  readonly #waiting = new Set<string>()
  readonly #filters = new Map<string, string[]>()
  #filtersMade = 0

  constructor(chain: Chain) {
    this.#chain = chain
  }

  get size(): number {
    return this.#waiting.size
  }

  /**
   * Adds a transaction and returns its hash. Any bytes are accepted. Throws for a known one, and when the pool is full.
   */
  add(given: string): string {
    const transaction = given.toLowerCase()
    if (!/^0x(?:[0-9a-f]{2})+$/.test(transaction)) throw new Error('failed to decode signed transaction')
    if (this.#waiting.has(transaction)) throw new Error('already known')
    // A transaction that reaches a follower late is already in a block, and must not enter another one when that node
    // leads.
    if (this.#chain.hasSpent(transaction)) throw new Error('nonce too low')
    if (this.#waiting.size >= transactionsMax) throw new Error('txpool is full')
    const hash = transactionHash(transaction)
    this.#waiting.add(transaction)
    for (const came of this.#filters.values()) if (came.length < transactionsMax) came.push(hash)
    this.onAdded(transaction)
    return hash
  }

  all(): readonly string[] {
    return [...this.#waiting]
  }

  dropSpent(): void {
    for (const transaction of this.#waiting)
      if (this.#chain.hasSpent(transaction)) this.#waiting.delete(transaction)
  }

  newFilter(): string {
    const id = quantity(++this.#filtersMade)
    this.#filters.set(id, []).delete(quantity(Math.max(0, this.#filtersMade - filtersMax)))
    return id
  }

  /** The hashes that came since the last question. */
  changes(filter: string): readonly string[] {
    const came = this.#filters.get(filter)
    if (came === undefined) throw new Error('filter not found')
    return came.splice(0)
  }
}
