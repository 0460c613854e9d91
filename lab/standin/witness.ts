import { closeSync, fdatasyncSync, openSync, writeSync } from 'node:fs'
import { blockHash, type Header } from '../../src/evnode/block.ts'

/**
 * The evidence of heights that were signed twice. It has a line for each signed header, before the header is sent
 * anywhere, and one for each stored header, on the signer or a follower. A leader that is killed between signature and
 * quorum leaves a header that no store ever has and nobody outside of Raft sees. The next leader signs that height
 * again, as in the real node (node.md: Path of a block). Only stored headers make a fork.
 */
export class Witness {
  readonly #fd: number | undefined
  readonly #nodeId: string
  readonly #syncs: boolean

  /** With `syncs` the evidence outlasts a power cut that the store's last blocks do not. */
  constructor(file: string | undefined, nodeId: string, syncs: boolean) {
    // Several processes of one host append to it, one line each; single small writes do not mix.
    this.#fd = file === undefined ? undefined : openSync(file, 'a', 0o600)
    this.#nodeId = nodeId
    this.#syncs = syncs
  }

  signed(header: Header): void {
    this.#note('signed', header)
  }

  /** Records that a store has the header now. */
  kept(header: Header): void {
    this.#note('kept', header)
  }

  #note(what: 'signed' | 'kept', header: Header): void {
    if (this.#fd === undefined) return
    const line = {
      what,
      height: header.height,
      hash: blockHash(header),
      time: header.timeNs,
      nodeId: this.#nodeId,
      pid: process.pid,
    }
    writeSync(this.#fd, `${JSON.stringify(line)}\n`)
    if (this.#syncs) fdatasyncSync(this.#fd)
  }

  close(): void {
    if (this.#fd !== undefined) closeSync(this.#fd)
  }
}
