// A full node on a member's host has users of its own, who lose it with that host.
import { findClients, hasOtherPublicClient } from '../../host/client/process.ts'
import type { SeenChain } from '../../step-kit/facts.ts'
import { orNull, runOk } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

/** evha knows such a full node by its execution client. `execution` has the flags of the host's own node. */
export async function hasFullNode(
  context: CommonContext,
  host: Host,
  execution: SeenChain['execution'],
): Promise<boolean> {
  if (execution === undefined) return false
  const printed = await orNull(context, () => runOk(context, host, findClients()))
  return printed !== null && hasOtherPublicClient(printed, { ...execution, ...host.spec.execution })
}

/** The names of those hosts that have one. */
export async function withFullNode(
  context: CommonContext,
  hosts: readonly Host[],
  execution: SeenChain['execution'],
): Promise<string[]> {
  const has = await Promise.all(hosts.map((host) => hasFullNode(context, host, execution)))
  return hosts.flatMap(({ spec }, k) => (has[k] ? spec.name : []))
}
