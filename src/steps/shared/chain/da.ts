import { EvhaError } from '../../../base/errors.ts'
import type { DaClient } from '../../../evnode/da.ts'
import type { SeenChain } from '../facts.ts'
import { configOn } from '../host/systemd/started-node.ts'
import { fact, type Host, type NodesContext, type StepContext } from '../step.ts'
import { answersInOrder } from './in-order.ts'

const timeoutMs = 3_000

export type DaContext = NodesContext & Pick<StepContext, 'da'>

/**
 * DA as the source reaches it, or another host, with address and token of the node there. Only this client has the
 * token.
 */
export async function daOf(context: DaContext, through: Host = context.source): Promise<DaClient> {
  const { daAddress, daAuthToken } = await configOn(context, through)
  return context.da(through, {
    address: daAddress,
    timeoutMs,
    ...(daAuthToken === undefined ? {} : { authToken: daAuthToken }),
  })
}

/**
 * The headers at DA's heights from `first` to `last`, in order. Anybody can write to DA, so only those that the chain's
 * proposer signed count.
 */
export function signedHeaders(
  context: Pick<StepContext<{ check: Pick<SeenChain, 'daNamespace' | 'proposerAddress'> }>, 'facts'>,
  da: DaClient,
  first: number,
  last: number,
) {
  const { daNamespace, proposerAddress } = fact(context, 'check')
  return answersInOrder(first, last, async (height) => {
    const blobs = await da.headerBlobs(height, daNamespace)
    if (blobs.kind !== 'ok') return blobs
    const value = blobs.value.filter(
      ({ header, validSignature }) => validSignature && header.proposerAddress === proposerAddress,
    )
    return { ...blobs, value }
  })
}

/** The height of DA; null when it does not answer for any reason, because it only adds evidence. */
export async function daHead(context: StepContext): Promise<number | null> {
  try {
    const head = await (await daOf(context)).localHead()
    return head.kind === 'ok' ? head.value : null
  } catch (thrown) {
    if (!(thrown instanceof EvhaError) || context.signal.aborted) throw thrown
    return null
  }
}
