import { bucketsLeaf, bucketsPage, firstTreePage, pageBytes, TreePage } from './bolt-pages.ts'

/** Bytes for the file, from a page on. */
export interface PageWrite {
  readonly id: number
  readonly bytes: Buffer
}

/** A bolt tree that grows only at its right edge, and knows what of it the file lacks. */
export class BoltTree {
  /** The last leaf, and the branches above it. */
  readonly #edge: TreePage[]
  readonly #changed: Set<TreePage>
  #pages = firstTreePage
  #firstKey: number | undefined
  /** The edge at the last `changes`: the only pages of the file that can change. */
  #written: readonly TreePage[] = []

  /** `firstBytes` is the size of the first value. */
  constructor(firstBytes: number) {
    this.#edge = [this.#counted(TreePage.leaf(this.#pages, firstBytes))]
    this.#changed = new Set(this.#edge)
  }

  /** The number of pages in use. */
  get pages(): number {
    return this.#pages
  }

  get hasChanges(): boolean {
    return this.#changed.size > 0
  }

  /** `key` is above all others. */
  append(key: number, value: Buffer): void {
    this.#firstKey ??= key
    this.#withRoom(0, key, value.length).addValue(key, value)
  }

  /**
   * The writes since the last call, in rounds. Each round must be on the disk before the next begins: then no page refers
   * to one that is missing, and no key is there without those before it.
   */
  changes(): PageWrite[][] {
    const copy = ({ id, bytes }: TreePage) => ({ id, bytes: Buffer.from(bytes) })
    const branches = this.#written.slice(1).filter((page) => this.#changed.has(page))
    const first = [...this.#changed].filter((page) => !branches.includes(page))
    const rounds: PageWrite[][] = [first.map(copy), ...branches.map((page) => [copy(page)])]
    if (this.#edge.length > this.#written.length)
      rounds.push([{ id: bucketsPage, bytes: bucketsLeaf(this.#edge.at(-1)?.id ?? firstTreePage) }])
    this.#changed.clear()
    this.#written = [...this.#edge]
    return rounds
  }

  /** The last page of a level, or a new one if that is full. */
  #withRoom(level: number, key: number, valueBytes: number): TreePage {
    let page = this.#edge[level]
    if (page === undefined) {
      page = this.#counted(TreePage.branch(this.#pages))
      page.addChild(this.#firstKey ?? key, this.#edge[level - 1]?.id ?? firstTreePage)
    } else if (!page.hasRoomFor(valueBytes)) {
      page = this.#counted(
        level === 0 ? TreePage.leaf(this.#pages, valueBytes) : TreePage.branch(this.#pages),
      )
      this.#withRoom(level + 1, key, 0).addChild(key, page.id)
    }
    this.#edge[level] = page
    this.#changed.add(page)
    return page
  }

  #counted(page: TreePage): TreePage {
    this.#pages += page.bytes.length / pageBytes
    return page
  }
}
