import { existsSync, readFileSync } from 'node:fs'
import { NodeFailure, textOf } from '../../failure.ts'
import type { Entry, Snapshot } from '../entry.ts'
import { decodeEntry, encodeEntry } from '../format/log-entry.ts'
import { Unpacker } from '../format/msgpack.ts'
import type { Voter } from '../membership.ts'
import { BoltFile } from './bolt-file.ts'
import { valuesIn } from './bolt-pages.ts'

const nothing: Snapshot = { index: 0, term: 0, voters: [], state: null }

/** The replicated log in a bolt file, after an optional snapshot for the removed entries. */
export class RaftLog {
  readonly #path: string
  readonly #syncs: boolean
  #file: BoltFile
  #snapshot: Snapshot
  #entries: Entry[]

  /** Throws NodeFailure. */
  constructor(path: string, snapshot: Snapshot | undefined, syncs = true) {
    this.#syncs = syncs
    this.#path = path
    this.#snapshot = snapshot ?? nothing
    const found = entriesIn(path)
    // A kill came between a leader's snapshot and the removal of its entries, so the snapshot counts.
    this.#entries = this.#snapshot.index > (found.at(-1)?.index ?? 0) ? [] : found
    this.#file = this.#newFile()
  }

  get snapshot(): Snapshot {
    return this.#snapshot
  }

  get lastIndex(): number {
    return Math.max(this.#entries.at(-1)?.index ?? 0, this.#snapshot.index)
  }

  get lastTerm(): number {
    return this.termAt(this.lastIndex) ?? 0
  }

  /** True when there is neither an entry nor a snapshot. */
  get isEmpty(): boolean {
    return this.lastIndex === 0
  }

  /** Index and members of the newest configuration; index 0 without members before the bootstrap. */
  get configuration(): { readonly index: number; readonly voters: readonly Voter[] } {
    // The members never change, so only the first entry can name them.
    const [entry] = this.#entries
    if (entry?.kind === 'configuration') return { index: entry.index, voters: entry.voters }
    return { index: this.#snapshot.index, voters: this.#snapshot.voters }
  }

  /** Resolves when every entry so far is on the disk. */
  get synced(): Promise<void> {
    return this.#file.synced
  }

  entry(index: number): Entry | undefined {
    return this.#entries[index - this.#firstIndex]
  }

  /** Term of an entry; undefined when it is not in the log. */
  termAt(index: number): number | undefined {
    if (index === 0) return 0
    if (index === this.#snapshot.index) return this.#snapshot.term
    return this.entry(index)?.term
  }

  /** Up to this many entries from an index on. */
  from(index: number, count: number): readonly Entry[] {
    const start = index - this.#firstIndex
    return start < 0 ? [] : this.#entries.slice(start, start + count)
  }

  /** The first entry of a file is on the disk at once, any other when `synced` says so. */
  append(entry: Entry): void {
    if (this.#entries.length === 0) this.#rewrite([entry])
    else {
      this.#entries.push(entry)
      this.#file.append(entry.index, encodeEntry(entry))
    }
  }

  /** Accepts a leader's entries after the named one; false when that one is missing or different. */
  accept(prevIndex: number, prevTerm: number, entries: readonly Entry[]): boolean {
    // Everything up to the snapshot is committed, so the leader has the same.
    if (prevIndex > this.#snapshot.index && this.termAt(prevIndex) !== prevTerm) return false
    for (const entry of entries) {
      if (entry.index <= this.#snapshot.index || this.termAt(entry.index) === entry.term) continue
      // Another leader's log counts from here on.
      if (entry.index <= this.lastIndex)
        this.#rewrite(this.#entries.filter(({ index }) => index < entry.index))
      this.append(entry)
    }
    return true
  }

  /** The snapshot replaces everything up to its index, except this many trailing entries. */
  compact(snapshot: Snapshot, trailing: number): void {
    this.#snapshot = snapshot
    this.#rewrite(this.#entries.filter(({ index }) => index > snapshot.index - trailing))
  }

  /** The leader sent a snapshot because it no longer has the missing entries. */
  replaceBy(snapshot: Snapshot): void {
    this.#snapshot = snapshot
    this.#rewrite([])
  }

  close(): void {
    this.#file.close()
  }

  get #firstIndex(): number {
    return this.#entries[0]?.index ?? this.#snapshot.index + 1
  }

  #rewrite(entries: Entry[]): void {
    this.#entries = entries
    const old = this.#file
    this.#file = this.#newFile()
    old.close()
  }

  #newFile(): BoltFile {
    return new BoltFile(this.#path, this.#firstIndex, this.#entries.map(encodeEntry), this.#syncs)
  }
}

/** The entries in a log's file, also while its node runs. Throws NodeFailure. */
export function entriesIn(path: string): Entry[] {
  const file = existsSync(path) ? readFileSync(path) : Buffer.alloc(0)
  try {
    return file.length === 0 ? [] : valuesIn(file).map((value) => decodeEntry(new Unpacker(value).fields()))
  } catch (thrown) {
    throw new NodeFailure(
      `failed to create node: failed to initialize raft node: create raft node: create log store: ${textOf(thrown)}`,
    )
  }
}
