import type { BlobContent, Item } from '../../da/blob-content.ts'

/** For each item: block heights, each with its DA height. */
export type SavedMarks = Readonly<Record<Item, readonly (readonly [number, number])[]>>

/** What one process believes to be on DA (node.md: DA-included height). */
export class DaMarks {
  readonly #marks: Readonly<Record<Item, Map<number, number>>>
  /** What was read first, and waits for the other part of its block. */
  readonly #waiting = { header: new Map<number, BlobContent>(), data: new Map<number, BlobContent>() }

  constructor(saved?: SavedMarks) {
    this.#marks = { header: new Map(saved?.header), data: new Map(saved?.data) }
  }

  get saved(): SavedMarks {
    return { header: [...this.#marks.header], data: [...this.#marks.data] }
  }

  daHeightOf(item: Item, height: number): number | undefined {
    return this.#marks[item].get(height)
  }

  mark(item: Item, height: number, daHeight: number): void {
    this.#marks[item].set(height, daHeight)
  }

  /**
   * The blobs of one DA height. The real node discards a second header while the first waits for its data, and with it
   * the mark, which both share (`block/internal/syncing/da_retriever.go:195`). Returns whether they complete a block.
   */
  read(blobs: readonly BlobContent[], daHeight: number): boolean {
    const { header, data } = this.#waiting
    for (const blob of blobs) {
      const { item, height } = blob
      if (item === 'header' && header.has(height)) this.#marks.header.delete(height)
      else this.mark(item, height, daHeight)
      if (!this.#waiting[item].has(height)) this.#waiting[item].set(height, blob)
    }
    const { size } = header
    for (const { height } of blobs)
      if (header.has(height) && (data.delete(height) || header.get(height)?.isEmpty)) header.delete(height)
    return header.size < size
  }

  unmark(item: Item, height: number): void {
    this.#marks[item].delete(height)
  }

  forget(height: number): void {
    for (const one of [...Object.values(this.#marks), ...Object.values(this.#waiting)]) one.delete(height)
  }
}
