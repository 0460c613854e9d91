/** What the users' requests met at the proxies, from the run's first stop of a node on. */
export interface Users {
  /** When the count began, by the first proxy's clock; two readings of one count have the same. */
  readonly since: number
  /** Requests that came while no node took them, and waited. */
  readonly held: number
  readonly longestWaitMs: number
  /** Requests that no node answered. */
  readonly refused: number
}

/** Several counts as one: those of all proxies, or those of a whole run. */
export const totalOf = (all: readonly Omit<Users, 'since'>[]): Omit<Users, 'since'> => ({
  held: all.reduce((sum, { held }) => sum + held, 0),
  longestWaitMs: Math.max(...all.map(({ longestWaitMs }) => longestWaitMs)),
  refused: all.reduce((sum, { refused }) => sum + refused, 0),
})

/** A fact with the users' figures; they are absent without a proxy, and when one did not answer. */
export interface SeenUsers {
  readonly users?: Users
}

/** A fact with sentences for the last lines of the run. */
export interface Notes {
  /** What the operator must know about users' transactions on the cluster. */
  readonly notes?: readonly string[]
  /** What the run has installed for users, and no way back removes. */
  readonly routeStays?: readonly string[]
}
