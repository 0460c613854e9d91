import { executionOn } from '../../../evm/execution.ts'
import type { ExecutionClient } from '../../../evnode/execution.ts'
import { exchange } from '../../../evnode/rpc/exchange.ts'
import { testApplication } from '../../../evnode/unit/rehearsed.ts'
import type { Host, NodesContext } from '../../../step-kit/step.ts'
import { proxiesOf } from '../../../traffic/proxies.ts'

const answerMaxMs = 10_000

/** Hands a transaction, as a block would have it, to the chain. Only the blocks say whether it has arrived. */
export type Send = (transaction: Buffer) => Promise<unknown>

/** How a user would send to this chain; null for an application whose requests evha does not know, or without a proxy. */
export function wayToSend(context: NodesContext, leader: Host, client: ExecutionClient | null): Send | null {
  const execution = client && executionOn(context, leader, client, answerMaxMs)
  if (execution) return (raw) => execution.call('eth_sendRawTransaction', [`0x${raw.toString('hex')}`])
  const [proxy] = proxiesOf(context)
  const listen = context.runbook.traffic.route?.listen
  if (proxy === undefined || listen === undefined || leader.spec.db !== testApplication.db) return null
  const open = () => proxy.remote.tunnel({ host: listen.host || '127.0.0.1', port: listen.port })
  return (raw) =>
    exchange(open, { ...testApplication.send(raw), timeoutMs: answerMaxMs, signal: context.signal })
}
