import { closeSync, existsSync, fdatasyncSync, openSync, readFileSync, writeSync } from 'node:fs'
import { objectOr } from '../../../../src/evnode/json.ts'
import { writeDurably } from '../../store/durable.ts'

/** One sector, which a disk writes as a whole. So it is written in place, and an election waits for no journal. */
const fileBytes = 512

/** Term and vote. They are on the disk before any answer, because otherwise a node could vote twice in one term. */
export class Stable {
  readonly #path: string
  #term = 0
  #votedFor = ''

  constructor(path: string) {
    this.#path = path
    const text = existsSync(path) ? objectOr(readFileSync(path, 'utf8')) : undefined
    if (typeof text?.['term'] === 'number') this.#term = text['term']
    if (typeof text?.['votedFor'] === 'string') this.#votedFor = text['votedFor']
  }

  get term(): number {
    return this.#term
  }

  /** This node's vote in this term, '' for none. */
  get votedFor(): string {
    return this.#votedFor
  }

  /** Sets the term and the vote in it. */
  set(term: number, votedFor: string): void {
    if (term === this.#term && votedFor === this.#votedFor) return
    this.#write(JSON.stringify({ term, votedFor }).padEnd(fileBytes))
    this.#term = term
    this.#votedFor = votedFor
  }

  #write(text: string): void {
    if (!existsSync(this.#path)) {
      writeDurably(this.#path, text)
      return
    }
    const fd = openSync(this.#path, 'r+')
    try {
      writeSync(fd, text)
      fdatasyncSync(fd)
    } finally {
      closeSync(fd)
    }
  }
}
