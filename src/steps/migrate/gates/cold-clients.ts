import { clientStartedMs } from '../../../evm/client-start.ts'
import { clientOf, executionOf } from '../../../evm/execution.ts'
import { findClients } from '../../../host/client/process.ts'
import { onEach, runOk } from '../../../step-kit/run-command.ts'
import type { Host } from '../../../step-kit/step.ts'
import type { MigrationContext } from '../facts.ts'

/** For one question to a client on its own host. */
const timeoutMs = 3_000

/**
 * The peers whose execution client has no block from after its start, so its slow first block may fall into the window
 * (node.md: ev-reth). The warm-up leaves such a client only if it was just restarted, or if the chain is lazy.
 */
export async function coldClients(context: MigrationContext): Promise<readonly string[]> {
  const cold = await onEach(context.peers, (peer) => isCold(context, peer))
  return context.peers.map(({ spec }) => spec.name).filter((name) => cold[name])
}

async function isCold(context: MigrationContext, peer: Host): Promise<boolean> {
  const client = clientOf(context, peer)
  if (client === null) return false
  const startedMs = clientStartedMs(await runOk(context, peer, findClients()), client)
  if (startedMs === null) return false
  const newest = await executionOf(context, peer, timeoutMs)?.latest()
  return newest?.kind === 'ok' && newest.value.timeMs !== undefined && newest.value.timeMs < startedMs
}

export const coldInWords = (names: readonly string[]) =>
  `${names.join(', ')}: the execution client has had no new block since its start, and its first one takes seconds. To save them, let the chain make a block first`
