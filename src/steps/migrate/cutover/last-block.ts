import { lastProduced } from '../../../chain/blocks.ts'
import type { LogEvent } from '../../../evnode/log/logs.ts'
import { readOfflineHeight } from '../../../evnode/store/store.ts'

/** What can name N once the single sequencer is stopped. */
export interface Witnesses {
  /** What its process logged, up to its end; empty if the log goes elsewhere. */
  readonly events: readonly LogEvent[]
  /** What its stopped store answered; '' if it was not asked. */
  readonly storeSaid: string
  /** The last height that its RPC served before the stop: N is not lower. */
  readonly served: number
}

/**
 * N, or why it is not known. The store knows it. A log that reaches the clean end counts as much, because each block is logged
 * before that. They are compared with each other: if N were too low, a height would be signed twice.
 */
export function lastBlock({ events, storeSaid, served }: Witnesses): number | string {
  const logged = lastProduced(events)
  const floor = Math.max(served, logged ?? 0)
  if (storeSaid !== '') {
    const stored = readOfflineHeight(storeSaid)
    if (stored.kind === 'locked')
      return 'evha could not read the height of its stopped store: another process holds the lock'
    if (stored.kind === 'unreadable')
      return `evha could not read the height of its stopped store: ${stored.said}`
    if (stored.height >= floor) return stored.height
    const by = served === floor ? 'its RPC served' : 'its log names'
    return `its store ends with block ${stored.height}, but ${by} block ${floor}`
  }
  if (logged === null) return 'neither its log nor its store names its last block'
  if (!events.some((event) => event.kind === 'halted')) return `its log ends abruptly after block ${logged}`
  return logged >= served ? logged : `its log ends with block ${logged}, but its RPC served block ${served}`
}
