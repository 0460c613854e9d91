/** The mesh in the journal. */
export interface MeshFact {
  /** Sentences for the run's last lines. */
  readonly notes: readonly string[]
}

/** What became of users' transactions while evha watched the pools. evha has no account, so it sends none. */
export interface Gossip {
  readonly words: string
  /** Clients whose pool got none of several transactions. */
  readonly deaf: readonly string[]
}

/** The mesh at the cutover gate. */
export interface PoolsFact extends MeshFact {
  /** Every member's client is a peer of every other client. */
  readonly isComplete: boolean
  /** The same in words; '' when it is not so. */
  readonly peers: string
  /** Absent when the mesh is not complete. */
  readonly gossip?: Gossip
}
