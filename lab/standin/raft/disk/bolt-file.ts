import { closeSync, fdatasync, openSync, writeSync } from 'node:fs'
import { promisify } from 'node:util'
import { writeDurably } from '../../store/durable.ts'
import { freeListPage, freePage, metaPage, pageBytes } from './bolt-pages.ts'
import { BoltTree, type PageWrite } from './bolt-tree.ts'

const syncData = promisify(fdatasync)

/** The file grows by zeros in steps, because a sync within its size needs no commit of the file system's journal. */
const [pagesMin, growthMax] = [8, 256]

/**
 * A bolt file that takes keys in rising order. Syncs run beside the process, so a slow disk delays no heartbeat, as in the
 * real node.
 */
export class BoltFile {
  readonly #fd: number
  readonly #tree: BoltTree
  readonly #syncs: boolean
  #filePages: number
  /** Counted from the time, so that a reader sees another number in a file that replaced this one. */
  #transaction = Date.now()
  #synced: Promise<void> = Promise.resolve()
  #closed = false

  /** Replaces the file by one with these values, whose keys count up from `firstKey`. It is on the disk at once. */
  constructor(path: string, firstKey: number, values: readonly Buffer[], syncs = true) {
    this.#syncs = syncs
    this.#tree = new BoltTree(values[0]?.length ?? 0)
    for (const [k, value] of values.entries()) this.#tree.append(firstKey + k, value)
    this.#filePages = Math.max(pagesMin, this.#tree.pages)
    const file = Buffer.alloc(this.#filePages * pageBytes)
    const fixed = [this.#nextMeta(), this.#nextMeta(), { id: freePage, bytes: freeListPage() }]
    for (const { id, bytes } of [...fixed, ...this.#tree.changes().flat()]) bytes.copy(file, id * pageBytes)
    writeDurably(path, file)
    this.#fd = openSync(path, 'r+')
  }

  append(key: number, value: Buffer): void {
    this.#tree.append(key, value)
    this.#synced = this.#synced.then(() => this.#flush())
  }

  /** Resolves when all that was appended is on the disk, or the file is closed. */
  get synced(): Promise<void> {
    return this.#synced
  }

  /** What is not on the disk yet may be lost. */
  close(): void {
    this.#closed = true
    const close = () => closeSync(this.#fd)
    this.#synced.then(close, close)
  }

  async #flush(): Promise<void> {
    if (!this.#tree.hasChanges) return
    const [first = [], ...later] = this.#tree.changes()
    for (const round of [[...this.#growth(), ...first, this.#nextMeta()], ...later]) {
      if (this.#closed) return
      for (const { id, bytes } of round) writeSync(this.#fd, bytes, 0, bytes.length, id * pageBytes)
      if (this.#syncs) await syncData(this.#fd)
    }
  }

  #growth(): PageWrite[] {
    const id = this.#filePages
    if (this.#tree.pages <= id) return []
    this.#filePages = this.#tree.pages + Math.min(id, growthMax)
    return [{ id, bytes: Buffer.alloc((this.#filePages - id) * pageBytes) }]
  }

  #nextMeta(): PageWrite {
    this.#transaction += 1
    return { id: this.#transaction % 2, bytes: metaPage(this.#transaction, this.#tree.pages) }
  }
}
