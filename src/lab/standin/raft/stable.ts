import { existsSync, readFileSync } from 'node:fs'
import { writeAtomically } from '../../../base/atomic-write.ts'
import { objectOr } from '../../../evnode/json.ts'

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
    writeAtomically(this.#path, JSON.stringify({ term, votedFor }))
    this.#term = term
    this.#votedFor = votedFor
  }
}
