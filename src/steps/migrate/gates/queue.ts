import type { Queued } from '../../../chain/queue.ts'
import type { Risky } from '../../../step-kit/risk.ts'

/** What the queue in the stopped sequencer's store means for the chain's users (node.md: Queue). */
export function queueInWords(queued: Queued, isEvm: boolean): string {
  if (typeof queued !== 'number') return `evha could not read it: ${queued.unknown}`
  if (queued === 0) return 'empty'
  const [wait, them] = queued === 1 ? ['1 transaction waits', 'it'] : [`${queued} transactions wait`, 'them']
  const nonces = isEvm ? ', but nonces keep a transaction from running twice' : ''
  return `${wait} in the store; each member would run ${them} again at its first lead${nonces}`
}

/** A queue that evha cannot read is not an empty one. On an EVM chain nonces prevent the harm. */
export const queueRisk = (queued: Queued | undefined, isEvm: boolean): Risky =>
  isEvm || (queued ?? 0) === 0
    ? {}
    : {
        risk: {
          name: 'queue',
          says: `the old sequencer's queue ${typeof queued === 'number' ? 'has' : 'may have'} transactions, which each member would run again`,
        },
      }
