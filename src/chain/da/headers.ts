import type { DaClient } from '../../evnode/da.ts'
import { configOn } from '../../host/systemd/started-node.ts'
import type { SeenChain } from '../../step-kit/facts.ts'
import { fact, type Host, type StepContext } from '../../step-kit/step.ts'
import { answersInOrder } from '../in-order.ts'
import { type DaContext, daBy } from './route.ts'

/** DA as the node of a host reaches it, with its address and its token. */
export const daOf = async (context: DaContext, through: Host): Promise<DaClient> =>
  daBy(context, through, await configOn(context, through))

/**
 * The headers at DA's heights from `first` to `last`, in order. Anybody can write to DA, so only those that the chain's
 * proposer signed for this chain count: the same key may sign for another one.
 */
export function signedHeaders(
  context: Pick<
    StepContext<{ check: Pick<SeenChain, 'chainId' | 'daNamespace' | 'proposerAddress'> }>,
    'facts'
  >,
  da: DaClient,
  first: number,
  last: number,
) {
  const { chainId, daNamespace, proposerAddress } = fact(context, 'check')
  return answersInOrder(first, last, async (height) => {
    const blobs = await da.headerBlobs(height, daNamespace)
    if (blobs.kind !== 'ok') return blobs
    const value = blobs.value.filter(
      ({ header, validSignature }) =>
        header.chainId === chainId && header.proposerAddress === proposerAddress && validSignature,
    )
    return { ...blobs, value }
  })
}
