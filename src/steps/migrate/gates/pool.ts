import type { ExecutionPool } from '../../../evnode/rpc/execution-rpc.ts'
import type { Answer } from '../../../evnode/rpc/rpc.ts'
import { silence } from '../../shared/evm/client-state.ts'
import { executionOf } from '../../shared/evm/execution.ts'
import type { GateEvidence } from '../../shared/facts.ts'
import type { StepContext } from '../../shared/step.ts'

const timeoutMs = 3_000

/**
 * The transactions in the pool of the source's execution client. No other client has them, because Raft replicates
 * blocks, not pools (node.md: Transaction pool). The row is shown but not bound, because the pool changes. A chain
 * without such clients gets no row.
 */
export async function poolRows(context: StepContext): Promise<GateEvidence['evidence']> {
  const { source } = context
  const rpc = executionOf(context, source, timeoutMs)
  return rpc === null ? [] : [['pool', poolInWords(source.spec.name, await rpc.pool())]]
}

/** The text names the cure, because the hook that may drain the pool is the last one while the chain runs. */
export function poolInWords(name: string, answer: Answer<ExecutionPool>): string {
  if (answer.kind === 'refused')
    return `the execution client of ${name} does not report its pool (txpool_status: ${answer.message}; ev-reth needs \`txpool\` in its --http.api). Transactions there stay there; if that matters, drain the pool in hooks.beforeCutover`
  if (answer.kind !== 'ok')
    return `the execution client of ${name} ${silence(answer)}; transactions in its pool stay there`
  const { pending, queued } = answer.value
  if (pending + queued === 0) return `empty at the execution client of ${name}`
  return `${pending + queued} transactions wait in the execution client of ${name} (${pending} pending, ${queued} queued) and stay there; drain them in hooks.beforeCutover, or let the senders send them again to a member`
}
