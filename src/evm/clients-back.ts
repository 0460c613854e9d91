import type { ClientStand, ClientStands, ClientsBack } from '../step-kit/facts.ts'
import type { Host, StepContext } from '../step-kit/step.ts'
import { eventsSinceStart, takenBackIn } from './client-log.ts'
import { askClient, silence } from './client-state.ts'
import { clientOf, executionOf } from './execution.ts'

const timeoutMs = 3_000

/**
 * The state of these hosts' execution clients once the single sequencer produces again, and whether its node took its
 * client back at the start. Reads only and never fails, because a way back does not wait for clients. Asks nothing on a
 * chain without them.
 */
export async function clientsBack(
  context: StepContext,
  hosts: readonly Host[],
  height: number,
): Promise<ClientsBack> {
  if (clientOf(context, context.source) === null) return {}
  const [stands, events] = await Promise.all([
    Promise.all(hosts.map((host) => standNow(context, host, height))),
    eventsSinceStart(context, context.source),
  ])
  const { name } = context.source.spec
  const clients: ClientStands = Object.fromEntries(
    hosts.map(({ spec }, i) => [spec.name, stands[i] ?? unasked]),
  )
  const takenBack = takenBackIn(events)
  if (takenBack !== null)
    context.tell(
      `${name}: its execution client was at block ${takenBack.from}, ahead of its store; the node rolled it back to ${takenBack.to} by itself`,
    )
  for (const [of, { why }] of Object.entries(clients)) if (why !== '') context.tell(`${of}: ${why}`)
  return { clients, ...(takenBack === null ? {} : { takenBack }) }
}

const unasked: ClientStand = { height: null, hash: null, why: 'its execution client was not asked' }

/** A stopped member's client may be above the chain; its node takes it back at the next start. */
async function standNow(context: StepContext, host: Host, height: number): Promise<ClientStand> {
  const { latest } = await askClient(context, executionOf(context, host, timeoutMs), height)
  if (latest.kind !== 'ok')
    return { height: null, hash: null, why: `its execution client ${silence(latest)}` }
  const { number, hash } = latest.value
  if (host !== context.source || number >= height) return { height: number, hash, why: '' }
  return {
    height: number,
    hash,
    why: `its execution client is at block ${number} and its node at ${height}: is it the client that the node drives?`,
  }
}
