// What a node's log says of its application's state. A header has the state root before its block, so a node finds a
// wrong state only at the second block that it takes (types/state.go:152).
import { payloadRefused, storeIsOther } from './errors.ts'
import type { LogEvent } from './logs.ts'

/** A block that ends the node at every start, because it does not continue the node's state or its last block. */
export interface RefusedBlock {
  readonly height: number
  /** In the node's words. */
  readonly error: string
}

/** The error goes on with both state roots, and the test application's root is its whole state. */
const errorMax = 300

/**
 * The refused block of a node that has not got past it since; null without one. Such a node runs for a moment at each
 * start, and logs that it takes the block, so the log of its newest start proves nothing.
 */
export function refusedBlock(events: readonly LogEvent[]): RefusedBlock | null {
  let refused: RefusedBlock | null = null
  for (const event of events) {
    if (event.kind === 'fatal' && storeIsOther(event.error)) {
      const height = /block-height (\d+)/.exec(event.error)?.[1]
      const error = event.error.replaceAll('\n', ': ').slice(0, errorMax)
      if (height !== undefined) refused = { height: Number(height), error }
    }
    if (refused !== null && storedBy(event) >= refused.height) refused = null
  }
  return refused
}

/** The error of a node whose execution client has rejected the block that it still tries; null without one. */
export function rejectedByClient(events: readonly LogEvent[]): string | null {
  const at = events.findLastIndex(({ kind }) => kind === 'fatal')
  const last = events[at]
  if (last?.kind !== 'fatal' || !payloadRefused.test(last.error)) return null
  const stored =
    events
      .slice(0, at)
      .map(storedBy)
      .findLast((height) => height > 0) ?? 0
  return events.slice(at).some((event) => storedBy(event) > stored) ? null : last.error
}

/** The height that the store has for certain at this event. */
function storedBy(event: LogEvent): number {
  if (event.kind === 'syncing') return event.height - 1
  return event.kind === 'initialized' || event.kind === 'produced' ? event.height : 0
}

/** The node has taken or made two blocks since it opened its store, or has run for longer than this log. */
export function hasUsedItsState(events: readonly LogEvent[]): boolean {
  const opened = events.findLastIndex(({ kind }) => kind === 'initialized')
  // It also tries another chain's block from DA, and logs that height a second time.
  const heights = events
    .slice(opened + 1)
    .flatMap((event) => (event.kind === 'syncing' || event.kind === 'produced' ? event.height : []))
  return opened === -1 || new Set(heights).size >= 2
}
