import type { RaftDir } from './disk/raft-dir.ts'
import type { Entry, Snapshot } from './entry.ts'

export interface StateMachineOptions {
  readonly dir: RaftDir
  /** After this many entries a snapshot is taken. */
  readonly snapshotThreshold: number
  /** How many entries stay behind it. */
  readonly trailingLogs: number
  /** Called for committed entries in order, each once in a process. */
  readonly onCommitted: (entry: Entry) => void
  /** Called when a snapshot has replaced entries. */
  readonly onSnapshot: (snapshot: Snapshot) => void
}

/** The commit index and the callers that wait for it. The state itself is the newest block. */
export class StateMachine {
  readonly #options: StateMachineOptions
  #commitIndex = 0
  #appliedIndex = 0
  #waiting: { index: number; resolve: () => void; reject: (error: Error) => void }[] = []

  constructor(options: StateMachineOptions) {
    this.#options = options
  }

  get commitIndex(): number {
    return this.#commitIndex
  }

  get appliedIndex(): number {
    return this.#appliedIndex
  }

  /** Starts with the snapshot on the disk. */
  open(): void {
    this.#restore(this.#options.dir.log.snapshot)
  }

  /** Installs a leader's snapshot if it is newer. */
  install(snapshot: Snapshot): void {
    if (snapshot.index <= this.#commitIndex) return
    this.#options.dir.save(snapshot)
    this.#options.dir.log.replaceBy(snapshot)
    this.#restore(snapshot)
  }

  /** A quorum has everything up to this index: applies it and resolves the waiting callers. */
  commitTo(index: number): void {
    const { log } = this.#options.dir
    this.#commitIndex = Math.max(this.#commitIndex, Math.min(index, log.lastIndex))
    while (this.#appliedIndex < this.#commitIndex) {
      const entry = log.entry(this.#appliedIndex + 1)
      if (entry === undefined) return
      this.#appliedIndex += 1
      this.#options.onCommitted(entry)
      this.#maybeSnapshot(entry)
    }
    const done = this.#waiting.filter((one) => one.index <= this.#appliedIndex)
    this.#waiting = this.#waiting.filter((one) => one.index > this.#appliedIndex)
    for (const { resolve } of done) resolve()
  }

  /** Resolves when an entry is applied; rejects with `giveUp`. */
  applied(index: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ index, resolve, reject })
    })
  }

  /** The leadership is lost, so the next leader may commit the proposed entries, or not. */
  giveUp(): void {
    const waiting = this.#waiting
    this.#waiting = []
    for (const { reject } of waiting) reject(new Error('leadership lost while committing log'))
  }

  #restore(snapshot: Snapshot): void {
    this.#commitIndex = snapshot.index
    this.#appliedIndex = snapshot.index
    if (snapshot.index > 0) this.#options.onSnapshot(snapshot)
  }

  #maybeSnapshot(entry: Entry): void {
    const { snapshotThreshold, trailingLogs, dir } = this.#options
    if (entry.kind !== 'block' || entry.index - dir.log.snapshot.index < snapshotThreshold) return
    const { voters } = dir.log.configuration
    const snapshot = { index: entry.index, term: entry.term, voters, state: entry }
    dir.save(snapshot)
    dir.log.compact(snapshot, trailingLogs)
  }
}
