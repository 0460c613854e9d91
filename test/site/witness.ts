import { Secret } from '../../src/base/secret.ts'
import { daClient, isPruned } from '../../src/evnode/da.ts'
import { heightOf } from './blocks.ts'
import { type LoggedBlock, loggedBlocks } from './raft-logs.ts'
import type { Sources } from './site.ts'

const places = ['store', 'Raft log', 'DA'] as const
export type Place = (typeof places)[number]

/** A DA that demands tokens must let this one read. */
export const witnessToken = 'token-of-the-witness'
const pageBlocks = 50

/**
 * Judges a chain by its stores, its Raft logs and DA, in the same way for the stand-in and the real node.
 * It remembers each block, so a block that is lost later shows as a height that was signed twice.
 */
export class Witness {
  readonly #sources: Sources
  /** For each height its hashes, and where each was read. */
  readonly #seen = new Map<number, Map<string, Set<string>>>()
  readonly #read = new Set<Place>()
  #namespace: string | undefined
  #daHeight = 0

  constructor(sources: Sources) {
    this.#sources = sources
  }

  /** Reads what is new. Returns false when no block could be read. */
  async read(): Promise<boolean> {
    const { names } = this.#sources
    const counts = await Promise.all(names.flatMap((host) => [this.#readStore(host), this.#readLog(host)]))
    return [...counts, await this.#readDa()].some((count) => count > 0)
  }

  /** Reads, and returns a line for each height with two headers. Throws when there is nothing to read. */
  async signedTwice(): Promise<string[]> {
    if (!(await this.read())) throw new Error('the witness read no block in a store, in a Raft log or on DA')
    return [...this.#seen]
      .filter(([, hashes]) => hashes.size > 1)
      .sort(([one], [other]) => one - other)
      .map(([height, hashes]) => {
        const sides = [...hashes].map(([hash, where]) => `${hash.slice(0, 8)} (${[...where].join(', ')})`)
        return `block ${height}: ${sides.join(' and ')}`
      })
  }

  /** The places from which it has never read a block. */
  get unread(): Place[] {
    return places.filter((place) => !this.#read.has(place))
  }

  /** Returns whether the block is new in that place. */
  #note({ height, hash }: LoggedBlock, where: string): boolean {
    const hashes = this.#seen.get(height) ?? new Map<string, Set<string>>()
    const known = hashes.get(hash) ?? new Set<string>()
    const isNew = !known.has(where)
    this.#seen.set(height, hashes.set(hash, known.add(where)))
    return isNew
  }

  /** From the head down to a block that this store had before. */
  async #readStore(host: string): Promise<number> {
    const rpc = this.#sources.rpcOf(host)
    let count = 0
    for (let top = (await heightOf(this.#sources, host)) ?? 0; top > 0; top -= pageBlocks) {
      const answers = await rpc.blocks(Array.from({ length: Math.min(top, pageBlocks) }, (_, k) => top - k))
      let isNew = false
      for (const { hash, header } of answers.flatMap((one) => (one.kind === 'ok' ? [one.value] : []))) {
        isNew = this.#note({ height: header.height, hash }, `store of ${host}`)
        // A follower puts a fork's block on top of its own, and then only the link names the other branch.
        if (header.height > 1)
          this.#note({ height: header.height - 1, hash: header.lastHeaderHash }, 'a link')
        this.#read.add('store')
        count += 1
      }
      if (!isNew) break
    }
    if (count > 0 && this.#namespace === undefined) {
      const answer = await rpc.namespace()
      if (answer.kind === 'ok') this.#namespace = answer.value.header
    }
    return count
  }

  /**
   * A leader proposes a block only when its log is committed, so only the newest block of a log may be uncommitted.
   * Nobody outside of Raft has seen such a block, and the next leader signs its height again (node.md: Path of a block).
   */
  async #readLog(host: string): Promise<number> {
    const committed = (await loggedBlocks(this.#sources, host)).slice(1)
    for (const block of committed) this.#note(block, `Raft log of ${host}`)
    if (committed.length > 0) this.#read.add('Raft log')
    return committed.length
  }

  async #readDa(): Promise<number> {
    if (this.#namespace === undefined) return 0
    const da = daClient(this.#sources.openDa, {
      address: 'http://localhost',
      timeoutMs: 10_000,
      authToken: new Secret(witnessToken),
    })
    const head = await da.head()
    if (head.kind !== 'ok') return 0
    // A local DA begins anew after a restart.
    if (head.value < this.#daHeight) this.#daHeight = 0
    let count = 0
    for (; this.#daHeight < head.value; this.#daHeight += 1) {
      const blobs = await da.headerBlobs(this.#daHeight + 1, this.#namespace)
      if (isPruned(blobs)) continue
      if (blobs.kind !== 'ok') break
      for (const { header, hash } of blobs.value) this.#note({ height: header.height, hash }, 'DA')
      count += blobs.value.length
    }
    if (count > 0) this.#read.add('DA')
    return count
  }
}
