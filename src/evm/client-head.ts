import type { Host, StepContext } from '../step-kit/step.ts'
import { executionOf } from './execution.ts'

/** For one question to a client on its own host. */
const timeoutMs = 3_000

/** The newest block of a node's execution client; null when it does not answer. */
export async function clientHeadOf(context: StepContext, host: Host): Promise<number | null> {
  const answer = await executionOf(context, host, timeoutMs)?.head()
  return answer?.kind === 'ok' ? answer.value : null
}
