import { lastProduced } from '../../../chain/blocks.ts'
import type { LogEvent } from '../../../evnode/log/logs.ts'
import { readOfflineHeight } from '../../../evnode/store/store.ts'
import { done, notYet, type Verdict } from '../../../step-kit/step.ts'

/** What can name N, the sequencer's last block, once the sequencer is stopped. */
export interface Witnesses {
  /** What its process logged, up to its end; empty if the log goes elsewhere. */
  readonly events: readonly LogEvent[]
  /** What its stopped store answered; '' if it was not asked. */
  readonly storeSaid: string
  /** The last height that its RPC served before the stop: N is not lower. */
  readonly served: number
}

/**
 * Done when N is certain. The store knows it. A log that reaches the clean end counts as much, because each block is logged
 * before that. They are compared with each other: if N were too low, a height would be signed twice.
 */
export function lastBlock({ events, storeSaid, served }: Witnesses): Verdict<number> {
  const logged = lastProduced(events)
  if (storeSaid !== '') return lastBlockInStore(storeSaid, served, logged)
  if (logged === null) return notYet('neither its log nor its store names its last block')
  if (!events.some((event) => event.kind === 'halted'))
    return notYet(`its log ends abruptly after block ${logged}`)
  if (logged < served) return notYet(`its log ends with block ${logged}, but its RPC served block ${served}`)
  return done(logged)
}

function lastBlockInStore(storeSaid: string, served: number, logged: number | null): Verdict<number> {
  const stored = readOfflineHeight(storeSaid)
  if (stored.kind === 'locked')
    return notYet('evha could not read the height of its stopped store: another process holds the lock')
  if (stored.kind === 'unreadable')
    return notYet(`evha could not read the height of its stopped store: ${stored.said}`)
  const floor = Math.max(served, logged ?? 0)
  if (stored.height >= floor) return done(stored.height)
  const by = served === floor ? 'its RPC served' : 'its log names'
  return notYet(`its store ends with block ${stored.height}, but ${by} block ${floor}`)
}
