import { setTimeout as sleep } from 'node:timers/promises'
import { doing, textOf } from '../failure.ts'
import type { Node } from './node.ts'

/** How many transactions of an execution client to remember; the oldest are forgotten. */
const seenMax = 20_000

/** Moves waiting transactions from the executor into the queue in the store, at once and then at each interval. */
export async function reap(node: Node, stop: AbortSignal): Promise<void> {
  const { executor, queue, kv, settings, environment, log } = node
  // An execution client lists a transaction until a block has it; the test application hands it over once.
  const seen = new Set<string>()
  while (!stop.aborted) {
    try {
      const listed = await doing(
        'failed to get txs from executor: failed to get tx pool content',
        executor.transactions(),
      )
      if (stop.aborted) return
      const fresh = listed.map((one) => one.toString('base64')).filter((one) => !seen.has(one))
      queue.add(fresh)
      if (kv === undefined) for (const one of fresh) seen.add(one)
      for (const oldest of seen) {
        if (seen.size <= seenMax) break
        seen.delete(oldest)
      }
    } catch (thrown) {
      log.of('reaper').warn('reaper error, backing off', { error: textOf(thrown) })
    }
    await sleep(settings.scrapeIntervalMs / environment.speed, undefined, { signal: stop }).catch(() => {})
  }
}
