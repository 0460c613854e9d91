import { rethrowIfStopped } from '../../base/errors.ts'
import { WhyNot } from '../../base/why-not.ts'
import { daOf, signedHeaders } from '../../chain/da/headers.ts'
import type { DaContext } from '../../chain/da/route.ts'
import { type DaClient, isPruned, wordsOf } from '../../evnode/da.ts'
import type { HeaderBlob } from '../../evnode/da-blob.ts'
import { stuck } from '../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'
import type { Unseen } from './unseen.ts'

export const daUnseen = (why: string): Unseen => ({
  what: `DA may hold a higher block than the stores: ${why}`,
  cure: 'check that DA runs, that the hosts reach it, and that it accepts the token in their evnode.yaml',
})

/** A DA node that answers, and its head. */
export interface AnsweringDa {
  readonly da: DaClient
  readonly head: number
}

/** DA through the host that gets an answer first; otherwise the reason. A silent DA node holds up no other. */
export async function firstThatAnswers(
  context: DaContext,
  hosts: readonly Host[],
): Promise<AnsweringDa | WhyNot> {
  const whys: string[] = []
  const asked = hosts.map(async (host, i): Promise<AnsweringDa> => {
    const da = await daOf(context, host)
    const head = await da.head()
    if (head.kind === 'ok') return { da, head: head.value }
    whys[i] = `it does not report its height (${wordsOf(head)})`
    throw stuck(whys[i])
  })
  try {
    return await Promise.any(asked)
  } catch (all) {
    for (const thrown of (all as AggregateError).errors) rethrowIfStopped(thrown, context.signal)
    return new WhyNot(whys.find(Boolean) ?? 'evha reaches no host from which to ask DA')
  }
}

/** DA is read back from its head in pieces of so many heights. */
const piece = 64
/** A week of DA blocks of six seconds. */
const heightsMax = 100_000

/**
 * Reads DA back from its head, down to `floor` at most, until it has found the chain's highest block; 0 without one.
 * A new leader may submit older headers again, so the piece before the newest header is read too. Returns why not when
 * DA fails. `each` gets the headers that were read.
 */
export async function readBack(
  context: Parameters<typeof signedHeaders>[0] & Pick<StepContext, 'passing'>,
  { da, head }: AnsweringDa,
  floor: number,
  each?: (header: HeaderBlob) => void,
): Promise<{ readonly from: number; readonly highest: number } | WhyNot> {
  let [from, highest, isLast] = [head + 1, 0, false]
  while (!isLast && from > Math.max(1, floor, head - heightsMax)) {
    const last = from - 1
    const first = Math.max(1, floor, from - piece)
    isLast = highest > 0
    from = first
    for await (const [height, headers] of signedHeaders(context, da, first, last)) {
      if (headers.kind === 'ok' && each !== undefined) headers.value.forEach(each)
      if (headers.kind === 'ok')
        highest = Math.max(highest, ...headers.value.map(({ header }) => header.height))
      else if (isPruned(headers) && height < head) [from, isLast] = [height + 1, true]
      else return new WhyNot(`it does not return its blobs (${wordsOf(headers)})`)
    }
    if (!isLast) context.passing(`reading DA back from its head: ${head - from + 1} heights so far`)
  }
  return { from, highest }
}
