import type { Executable, Executor } from '../execution/executor.ts'
import { Database } from '../store/database.ts'

/** The size of the real application's channel of transactions. */
const waitingMax = 10_000

/** The test application's key-value state, in a database of its own that is never closed (node.md: Database files). */
export class KvState implements Executor {
  readonly executesFirst = false
  readonly #database: Database
  readonly #values = new Map<string, string>()
  readonly #waiting: Buffer[] = []
  #root: string | undefined

  constructor(dir: string) {
    this.#database = new Database(dir)
    for (const key of this.#database.keys('kv/'))
      this.#values.set(key.slice(3), this.#database.get(key)?.toString() ?? '')
  }

  /** The state root, base64: the whole state as text, as in the real test application (node.md: Block hash). */
  root(): string {
    if (this.#values.size === 0) return ''
    this.#root ??= Buffer.from(
      [...this.#values]
        .filter(([key]) => key.startsWith('/height/'))
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([key, value]) => `${key}:${value};`)
        .join(''),
    ).toString('base64')
    return this.#root
  }

  get(key: string): string | undefined {
    return this.#values.get(`/${key}`)
  }

  init(): Promise<string> {
    return Promise.resolve(this.root())
  }

  /** It has no height of its own, so nothing compares it with the store (node.md: Store behind Raft). */
  syncTo(): Promise<void> {
    return Promise.resolve()
  }

  /** Keeps a transaction in memory only. Without room it is dropped, and its sender does not learn that. */
  inject(transaction: Buffer): void {
    if (this.#waiting.length < waitingMax) this.#waiting.push(transaction)
  }

  transactions(): Promise<readonly Buffer[]> {
    return Promise.resolve(this.#waiting.splice(0))
  }

  /** Executes a block's transactions (`key=value`, base64) and returns the root after them. */
  execute({ height, transactions }: Executable): Promise<string> {
    const changes: { key: string; value: Buffer }[] = []
    for (const transaction of transactions) {
      const [, key, value] = /^([^=]+)=(.+)$/s.exec(Buffer.from(transaction, 'base64').toString()) ?? []
      if (key === undefined || value === undefined) continue
      for (const [name, text] of [
        [`/height/${height}/${key}`, value],
        [`/${key}`, value],
      ] as const) {
        this.#values.set(name, text)
        changes.push({ key: `kv/${name}`, value: Buffer.from(text) })
      }
    }
    if (changes.length > 0) {
      this.#root = undefined
      this.#database.write(changes)
    }
    return Promise.resolve(this.root())
  }

  /** The process ends without closing the database. */
  end(): void {
    this.#database.abandon()
  }
}
