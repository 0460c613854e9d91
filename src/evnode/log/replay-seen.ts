import { duration } from '../../base/time-words.ts'
import { replayMsPerBlock } from '../execution.ts'
import type { LogMeaning } from './logs.ts'

/** Fewer blocks are replayed in a moment at every start. */
const fewBlocks = 20

/** The progress of a node's replay to its execution client, by its log. */
export class ReplaySeen {
  #target = 0
  #first = { height: 0, atMs: undefined as number | undefined }
  #last = this.#first
  #isOpen = false

  note(meaning: LogMeaning, atMs: number | undefined): void {
    switch (meaning.kind) {
      case 'clientBehind':
        // A repeated message about the same blocks belongs to the same replay.
        if (!this.#isOpen) this.#first = { height: meaning.height, atMs }
        this.#isOpen = true
        this.#target = meaning.target
        this.#last = { height: Math.max(meaning.height, this.#last.height), atMs }
        break
      case 'clientReplayed':
        if (this.#isOpen) this.#last = { height: meaning.height, atMs }
        break
      case 'clientCaughtUp':
      case 'produced':
      case 'syncing':
      case 'halted':
      case 'fatal':
      case 'leaderLockLost':
        this.#isOpen = false
        break
    }
  }

  /**
   * The replay at the end of the log for which the operator waits, and its length; null when it is finished or short.
   */
  get waits(): string | null {
    const left = this.#target - this.#last.height
    if (!this.#isOpen || left <= fewBlocks) return null
    return `this node replays blocks to its execution client and makes none meanwhile: ${left} are left, ${this.#pace(left)}. It continues by itself; if another member's client is at the head already, a restart of this node's service lets that one lead`
  }

  #pace(left: number): string {
    const done = this.#last.height - this.#first.height
    const tookMs = (this.#last.atMs ?? 0) - (this.#first.atMs ?? 0)
    if (done > 0 && tookMs > 0) return `about ${duration((left * tookMs) / done)} at the pace of this log`
    const usual = `about ${duration(left * replayMsPerBlock)} at ${replayMsPerBlock} ms a block, as measured elsewhere`
    return tookMs > 0 ? `${usual}; this log shows no progress in ${duration(tookMs)}` : usual
  }
}
