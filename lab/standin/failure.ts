/**
 * An end of the stand-in in the node's own form: `Error: …`, the usage, the message again, exit 1
 * (node.md: Exit codes).
 */
export class NodeFailure extends Error {
  override readonly name = 'NodeFailure'
}

/** Raft took the leadership from a running leader (node.md: Lost leadership). */
export class LeadershipLost extends NodeFailure {
  constructor() {
    super('leader lock lost')
  }
}

/**
 * A full node that could not start to follow: it closes a channel twice, and Go's panic hides the reason
 * (node.md: Client errors).
 */
export class NodePanic extends Error {
  override readonly name = 'NodePanic'
}

export const textOf = (thrown: unknown): string => (thrown instanceof Error ? thrown.message : String(thrown))

/** Adds the present action to a failure, as Go wraps errors. Throws NodeFailure. */
export async function doing<T>(what: string, work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (thrown) {
    throw new NodeFailure(`${what}: ${textOf(thrown)}`)
  }
}

/** A system error in Go's words, for those that occur here. */
export function goErrorText(error: unknown): string {
  const code = error instanceof Error && 'code' in error ? String(error.code) : ''
  return goTexts[code] ?? textOf(error)
}

const goTexts: Readonly<Record<string, string>> = {
  EADDRINUSE: 'bind: address already in use',
  EADDRNOTAVAIL: 'bind: cannot assign requested address',
  EACCES: 'permission denied',
  ECONNREFUSED: 'connect: connection refused',
  ECONNRESET: 'read: connection reset by peer',
  EHOSTUNREACH: 'connect: no route to host',
  ENETUNREACH: 'connect: network is unreachable',
  ENOENT: 'no such file or directory',
  ETIMEDOUT: 'i/o timeout',
}
