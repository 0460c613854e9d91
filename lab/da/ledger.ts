import { createHash } from 'node:crypto'

export interface Blob {
  readonly namespace: string
  readonly data: string
  readonly share_version: number
  readonly commitment: string
  readonly index: number
}

/** An error that DA sends to its client. */
export class Refusal extends Error {}

/** Ten days of blocks of one second; older ones are dropped. */
const heightsKept = 864_000

/** DA's blocks, all in memory. */
export class Ledger {
  #head = 1
  #next: Blob[] = []
  readonly #blocks = new Map<number, { readonly blobs: readonly Blob[]; readonly time: string }>()
  readonly #listeners = new Set<(height: number) => void>()
  readonly #began = new Date().toISOString()

  get head(): number {
    return this.#head
  }

  /** Takes blobs for the next block, and returns its height. */
  add(blobs: readonly Pick<Blob, 'namespace' | 'data'>[]): number {
    for (const { namespace, data } of blobs) {
      const commitment = createHash('sha256').update(data).digest('base64')
      this.#next.push({ namespace, data, share_version: 0, commitment, index: -1 })
    }
    return this.#head + 1
  }

  makeBlock(): void {
    this.#head += 1
    this.#blocks.set(this.#head, { blobs: this.#next, time: new Date().toISOString() })
    this.#blocks.delete(this.#head - heightsKept)
    this.#next = []
    for (const listener of [...this.#listeners]) listener(this.#head)
  }

  blobsAt(height: number, namespaces: readonly unknown[]): Blob[] {
    return (this.#blocks.get(height)?.blobs ?? []).filter(({ namespace }) => namespaces.includes(namespace))
  }

  timeAt(height: number): string {
    return this.#blocks.get(height)?.time ?? this.#began
  }

  /** Calls `listener` with each new height, until the returned function is called. */
  listen(listener: (height: number) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  nextBlock(): Promise<void> {
    return new Promise((resolve) => {
      const end = this.listen(() => {
        end()
        resolve()
      })
    })
  }
}
