import { EvhaError } from '../../../base/errors.ts'
import type { DaClient } from '../../../evnode/da.ts'
import type { Answer } from '../../../evnode/rpc/rpc.ts'
import { type DaContext, daOf } from '../chain/da.ts'
import type { Host } from '../step.ts'
import type { Unseen } from './unseen.ts'

export const daUnseen = (why: string): Unseen => ({
  what: `DA may hold a higher block than the stores: ${why}`,
  cure: 'check that DA runs, that the hosts reach it, and that it accepts the token in their evnode.yaml',
})

/** DA through the first of the hosts that gets an answer; otherwise the reason. */
export async function firstThatAnswers(
  context: DaContext,
  hosts: readonly Host[],
): Promise<DaClient | string> {
  const asked = await Promise.all(
    hosts.map(async (host) => {
      try {
        const da = await daOf(context, host)
        const head = await da.localHead()
        return head.kind === 'ok' ? da : `it does not report its height (${wordsOf(head)})`
      } catch (thrown) {
        if (!(thrown instanceof EvhaError) || context.signal.aborted) throw thrown
        return null
      }
    }),
  )
  const words = asked.find((one) => typeof one === 'string') ?? 'no host answers to ask it'
  return asked.find((one) => one !== null && typeof one !== 'string') ?? words
}

/** Why there was no answer, in the same words each time. */
export function wordsOf(answer: Exclude<Answer<unknown>, { readonly kind: 'ok' }>): string {
  if (answer.kind === 'timeout') return 'no answer in time'
  if (answer.kind === 'closed') return 'nobody listens'
  if (answer.kind !== 'refused') return 'its answer cannot be read'
  return answer.status === 401 || answer.status === 403
    ? 'it refuses the token'
    : `it refuses: ${answer.message}`
}
