import { askClient, silence } from '../../../evm/client-state.ts'
import { clientOf, executionOf } from '../../../evm/execution.ts'
import { fileExists } from '../../../host/files/swap.ts'
import { orNull } from '../../../step/run-command.ts'
import type { Host } from '../../../step/step.ts'
import type { MigrationContext } from '../facts.ts'

const timeoutMs = 3_000

/**
 * What the peers' execution clients still have after an abort, one sentence each, because no node runs there that would
 * take them back. Reads only and never fails. Empty on a chain without such clients.
 */
export async function clientsLeft(context: MigrationContext): Promise<readonly string[]> {
  if (context.dryRun || clientOf(context, context.source) === null) return []
  const told = await Promise.all(
    context.peers.map(async (peer) => {
      // A client that this run has installed is gone, and its secret too.
      const secret = clientOf(context, peer)?.jwtSecretFile ?? ''
      if ((await orNull(context, () => fileExists(context, peer, secret))) === false) return []
      return [`${peer.spec.name}: its execution client ${await left(context, peer)}`]
    }),
  )
  return told.flat()
}

async function left(context: MigrationContext, peer: Host): Promise<string> {
  const { source } = context
  const { latest } = await askClient(context, executionOf(context, peer, timeoutMs), 0)
  if (latest.kind !== 'ok') return `${silence(latest)}; evha could not see its blocks`
  const { number, hash } = latest.value
  const { asked } = await askClient(context, executionOf(context, source, timeoutMs), number)
  if (asked.kind === 'missing')
    return `is at block ${number}, ahead of the chain; the next node that starts there takes it back by itself`
  if (asked.kind !== 'ok')
    return `keeps its blocks up to ${number}; the client of ${source.spec.name} ${silence(asked)}, so evha did not compare them`
  return asked.value.hash === hash
    ? `keeps the chain up to block ${number}; a later run continues from there`
    : `has another block ${number} than that of ${source.spec.name}: before a later run remove its data, and let it sync the chain from the beginning`
}
