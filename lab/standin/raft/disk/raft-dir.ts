import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { syncDirectory } from '../../../../src/base/atomic-write.ts'
import { writeDurably } from '../../store/durable.ts'
import type { Snapshot } from '../entry.ts'
import { decodeBlockState, encodeBlockState } from '../format/block-state.ts'
import { serversOf } from '../format/log-entry.ts'
import { RaftLog } from './raft-log.ts'
import { Stable } from './stable.ts'

/** What a snapshot's `meta.json` says, under the Raft library's names. */
interface Meta {
  readonly ID: string
  readonly Index: number
  readonly Term: number
  readonly Configuration: { readonly Servers: ReturnType<typeof serversOf> }
  readonly Size: number
}

/**
 * A member's Raft directory with term and vote, log and snapshots, under the real node's names
 * (node.md: Raft directory).
 */
export class RaftDir {
  readonly stable: Stable
  readonly log: RaftLog
  readonly #snapshots: string
  readonly #keep: number

  /** Without `syncs` an entry survives a kill, but no power cut. */
  constructor(dir: string, keep: number, syncs = true) {
    this.#snapshots = join(dir, 'snapshots')
    this.#keep = Math.max(1, keep)
    mkdirSync(this.#snapshots, { recursive: true, mode: 0o700 })
    this.stable = new Stable(join(dir, 'raft-stable.db'))
    this.log = new RaftLog(join(dir, 'raft-log.db'), this.#newest(), syncs)
  }

  /** True once there is a term, an entry or a snapshot; a bootstrap is then refused (node.md: Late joiner). */
  get hasState(): boolean {
    return this.stable.term > 0 || !this.log.isEmpty
  }

  /** Writes a snapshot to the disk and removes the oldest ones beyond the limit. */
  save({ index, term, voters, state }: Snapshot): void {
    const name = `${term}-${index}-${Date.now()}`
    const dir = join(this.#snapshots, name)
    const bytes = state === null ? Buffer.alloc(0) : encodeBlockState(state)
    const meta: Meta = {
      ID: name,
      Index: index,
      Term: term,
      Configuration: { Servers: serversOf(voters) },
      Size: bytes.length,
    }
    // A reader takes every directory with a snapshot's name as whole.
    const unfinished = `${dir}.tmp`
    mkdirSync(unfinished, { recursive: true, mode: 0o700 })
    writeDurably(join(unfinished, 'state.bin'), bytes)
    writeDurably(join(unfinished, 'meta.json'), `${JSON.stringify(meta)}\n`)
    renameSync(unfinished, dir)
    syncDirectory(this.#snapshots)
    for (const old of this.#listed().slice(0, -this.#keep))
      rmSync(join(this.#snapshots, old), { recursive: true, force: true })
  }

  close(): void {
    this.log.close()
  }

  #listed(): string[] {
    const index = (name: string) => Number(name.split('-')[1])
    return readdirSync(this.#snapshots)
      .filter((name) => /^\d+-\d+-\d+$/.test(name))
      .sort((a, b) => index(a) - index(b))
  }

  #newest(): Snapshot | undefined {
    for (const name of this.#listed().reverse()) {
      try {
        const meta: Meta = JSON.parse(readFileSync(join(this.#snapshots, name, 'meta.json'), 'utf8'))
        const bytes = readFileSync(join(this.#snapshots, name, 'state.bin'))
        return {
          index: meta.Index,
          term: meta.Term,
          voters: meta.Configuration.Servers.map(({ ID, Address }) => ({ id: ID, address: Address })),
          state: bytes.length === 0 ? null : decodeBlockState(bytes),
        }
      } catch {
        // This snapshot is damaged, so an older one counts.
      }
    }
    return undefined
  }
}
