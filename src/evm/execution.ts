import { type ExecutionClient, executionClientOf } from '../evnode/execution.ts'
import { type ExecutionRpc, executionRpc } from '../evnode/rpc/execution-rpc.ts'
import { type UrlTarget, urlTarget, withoutLogin } from '../evnode/rpc/json-rpc.ts'
import type { Open } from '../evnode/rpc/rpc.ts'
import type { NodeCommand } from '../evnode/unit/unit.ts'
import type { SeenChain } from '../step-kit/facts.ts'
import type { ClientContext, CommonContext, Host, StepContext } from '../step-kit/step.ts'

/** A node's client, by its own entry in the runbook, or the flags of the sequencer's unit. */
export const clientOn = ({ spec }: Host, client: ExecutionClient): ExecutionClient => ({
  ...client,
  ...spec.execution,
})

/** The same from check's facts, without asking a host; null on a chain without clients. */
export function clientOf(
  { facts }: Pick<StepContext<{ check: SeenChain }>, 'facts'>,
  host: Host,
): ExecutionClient | null {
  const seen = facts.check?.execution
  return seen === undefined ? null : clientOn(host, seen)
}

/** The same, ready for questions; `timeoutMs` is for one question. */
export function executionOf(context: ClientContext, host: Host, timeoutMs: number): ExecutionRpc | null {
  const client = clientOf(context, host)
  return client === null ? null : executionOn(context, host, client, timeoutMs)
}

/** Opens a stream to a URL's target through the SSH connection of its host. */
export const openOn =
  ({ remote }: Host, { host, port }: UrlTarget): Open =>
  () =>
    remote.tunnel({ host, port })

/** The JSON-RPC of a host's client; null for an address that is no URL. `timeoutMs` is for one question. */
export function executionOn(
  { signal }: Pick<CommonContext, 'signal'>,
  host: Host,
  { ethUrl }: Pick<ExecutionClient, 'ethUrl'>,
  timeoutMs: number,
): ExecutionRpc | null {
  const target = urlTarget(ethUrl)
  return target === undefined ? null : executionRpc(openOn(host, target), target, { timeoutMs, signal })
}

/** The client's settings for the journal. A journal keeps no secret, so a login in an address is left out. */
export function executionFact(command: NodeCommand): Pick<SeenChain, 'execution'> {
  const client = executionClientOf(command)
  if (client === null) return {}
  const { ethUrl, engineUrl } = client
  return { execution: { ...client, ethUrl: withoutLogin(ethUrl), engineUrl: withoutLogin(engineUrl) } }
}
