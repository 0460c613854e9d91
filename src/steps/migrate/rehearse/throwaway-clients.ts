import { blocked, usage } from '../../../base/errors.ts'
import { silence } from '../../../evm/client-state.ts'
import { clientOn, executionOn } from '../../../evm/execution.ts'
import { type ExecutionClient, noFeeRecipient, usualClient } from '../../../evnode/execution.ts'
import { withoutLogin } from '../../../evnode/rpc/json-rpc.ts'
import { onEach } from '../../../step-kit/run-command.ts'
import type { Host } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'

/** For one question to a client on its own host. */
const timeoutMs = 3_000

/**
 * The client for a throwaway sequencer of an EVM chain. `production` is the production chain's client, null when
 * unknown. Every client of the stage must be at block 0: evha brings no clients and must never drive one of another
 * chain, least of all of production. Throws EvhaError 'usage' or 'blocked'.
 */
export async function throwawayClient(
  context: MigrationContext,
  production: ExecutionClient | null,
): Promise<ExecutionClient> {
  const feeRecipient = production?.feeRecipient ?? noFeeRecipient
  const clients = await onEach(context.nodes, (host) => untouchedOn(context, host))
  const own = clients[context.source.spec.name]
  if (own === undefined) throw new Error('the source is one of the nodes')
  return { ...own, feeRecipient }
}

async function untouchedOn(context: MigrationContext, host: Host): Promise<ExecutionClient> {
  const { name } = host.spec
  const client = clientOn(host, usualClient)
  const url = withoutLogin(client.ethUrl)
  if (client.jwtSecretFile === '')
    throw usage(
      `${name}: this EVM chain needs an execution client there, but the staging runbook names no JWT file for it`,
      'write execution.jwtSecretFile, ethUrl and engineUrl, for all nodes or for each',
    )
  const rpc = executionOn(context, host, client, timeoutMs)
  const [head, genesis] = await Promise.all([rpc?.head(), rpc?.block(0)])
  if (head?.kind !== 'ok' || genesis?.kind !== 'ok') {
    const said = head === undefined || head.kind === 'ok' ? 'does not return block 0' : silence(head)
    throw blocked(
      `${name}: its execution client at ${url} ${said}`,
      'start it there, with an empty data directory; or name it in the staging runbook: nodes[].execution.ethUrl',
    )
  }
  if (head.value !== 0)
    throw blocked(
      `${name}: its execution client at ${url} is at block ${head.value}, so it belongs to another chain; a rehearsal needs an empty client`,
      'make sure that it does not belong to production; then stop it, empty its data directory, initialize it with the genesis file and start it',
    )
  return { ...client, genesisHash: genesis.value.hash }
}
