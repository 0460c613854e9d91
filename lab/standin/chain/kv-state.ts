import { join } from 'node:path'
import type { Executable, Executor } from '../execution/executor.ts'
import { Database } from '../store/database.ts'

/** The size of the real application's channel of transactions. */
const waitingMax = 10_000

const nameOf = (height: number, key: string) => `/height/${height}/${key}`
const heightIn = (name: string) => Number(name.split('/')[2])

/** The test application's key-value state, in a database of its own that is never closed (node.md: Database files). */
export class KvState implements Executor {
  readonly executesFirst: boolean
  readonly #database: Database
  /** Each value under `/height/HEIGHT/KEY`, so nothing is ever written over. */
  readonly #values = new Map<string, string>()
  readonly #waiting: Buffer[] = []
  readonly #version: string
  #root: string | undefined

  constructor(dataDir: string, executesFirst: boolean, version = '') {
    this.#version = version
    this.executesFirst = executesFirst
    this.#database = new Database(join(dataDir, 'executor'))
    for (const key of this.#database.keys('kv/'))
      this.#values.set(key.slice(3), this.#database.get(key)?.toString() ?? '')
  }

  /** The state root, base64: the whole state as text, as in the real test application (node.md: Block hash). */
  root(): string {
    this.#root ??= Buffer.from(
      this.#version +
        [...this.#values]
          .sort(([a], [b]) => (a < b ? -1 : 1))
          .map(([key, value]) => `${key}:${value};`)
          .join(''),
    ).toString('base64')
    return this.#root
  }

  get(key: string): string | undefined {
    const names = [...this.#values.keys()].filter((name) => name === nameOf(heightIn(name), key))
    return this.#values.get(nameOf(Math.max(0, ...names.map(heightIn)), key))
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
      this.#values.set(nameOf(height, key), value)
      changes.push({ key: `kv/${nameOf(height, key)}`, value: Buffer.from(value) })
    }
    if (changes.length > 0) {
      this.#root = undefined
      this.#database.write(changes)
    }
    return Promise.resolve(this.root())
  }

  /** Forgets what the blocks above a height wrote, also one that no store has. */
  rollBackTo(height: number): void {
    const later = [...this.#values.keys()].filter((name) => heightIn(name) > height)
    if (later.length === 0) return
    for (const name of later) this.#values.delete(name)
    this.#root = undefined
    this.#database.write(later.map((name) => ({ key: `kv/${name}` })))
  }

  /** The process ends without closing the database. */
  end(): void {
    this.#database.abandon()
  }
}
