// Where a recovery reads DA from. The host's own start height may belong to a later store than one from a backup, so the
// store says where its blocks are (docs/dev/decisions/0012).

import { daOf } from '../../chain/da/headers.ts'
import {
  keptStartHeight,
  lastIncluded,
  staleHeights,
  startHeightAt,
  startHeightFor,
} from '../../chain/da/start-height.ts'
import { type DaClient, isPruned } from '../../evnode/da.ts'
import { orNull } from '../../step-kit/run-command.ts'
import { fact, type Host } from '../../step-kit/step.ts'
import type { RecoverContext } from './survey.ts'

/** DA prunes on while the node starts, and the node asks for a pruned height for ever. */
const aboveOldest = 2

/** The DA height from which a node finds every block above `block`, or above those that the host's open store has included. */
export async function daStartOf(context: RecoverContext, host: Host, block = Infinity): Promise<number> {
  const at = (await lastIncluded(context, host, block))?.at ?? 0
  if (at === 0) return startHeightFor(context, host)
  const [ofStore, kept] = [startHeightAt(0, at), await keptStartHeight(context, host)]
  // Reading from a stale height would only cost time.
  const start = kept > 0 && kept >= ofStore - staleHeights ? Math.min(kept, ofStore) : ofStore
  const da = await orNull(context, () => daOf(context, host))
  return da === null ? start : notPruned(da, fact(context, 'check').daNamespace, start)
}

/** That height, or one near DA's oldest if DA has pruned it. */
export async function notPruned(da: DaClient, namespace: string, height: number): Promise<number> {
  const isGone = async (one: number) => isPruned(await da.headerBlobs(one, namespace))
  const head = (await isGone(height)) ? await da.head() : null
  if (head?.kind !== 'ok') return height
  let [gone, kept] = [height, head.value]
  while (kept - gone > 1) {
    const middle = Math.floor((gone + kept) / 2)
    if (await isGone(middle)) gone = middle
    else kept = middle
  }
  return kept + aboveOldest
}
