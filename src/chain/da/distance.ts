// A node that subscribes opens four WebSockets to DA, one after the other, before it starts Raft. A node that polls opens
// none, so it starts sooner where DA is far (node.md: DA at a start).
import { reads, script } from '../../base/command.ts'
import { hostPort } from '../../base/host-port.ts'
import type { DaRoute } from '../../evnode/config/da-route.ts'
import { daTarget } from '../../evnode/da.ts'
import { runOk } from '../../step-kit/run-command.ts'
import type { Host } from '../../step-kit/step.ts'
import { type DaContext, daBy } from './route.ts'

/** Four connections of this length add 0.2 s to a downtime. */
const farMs = 50

export type WebSocketToDa = 'near' | 'far' | 'refused' | 'unknown'

/** How a host reaches its DA node by WebSocket. For a member that `polls` the limit is lower, so that its address does not flap. */
export async function webSocketTo(
  context: DaContext,
  host: Host,
  route: DaRoute,
  polls: boolean,
): Promise<WebSocketToDa> {
  const beganMs = context.now()
  const works = await daBy(context, host, route).takesOverWebSocket(0)
  if (works !== true) return works === null ? 'unknown' : 'refused'
  const limitMs = polls ? farMs / 2 : farMs
  // That time includes the way through SSH, which the node does not have.
  if (context.now() - beganMs < limitMs) return 'near'
  return (await connectionMs(context, host, route)) < limitMs ? 'near' : 'far'
}

/** The fastest of three connections from the host, each with one request that has neither key nor token. */
async function connectionMs(context: DaContext, host: Host, { daAddress }: DaRoute): Promise<number> {
  const target = daTarget(daAddress)
  const timed = script(
    `for _ in 1 2 3; do curl -q -s -g --noproxy '*' -m 1 -o /dev/null -w '%{time_total}\\n' "$1" || :; done`,
    `${target.tls ? 'https' : 'http'}://${hostPort(target.host, target.port)}/`,
  )
  const said = await runOk(context, host, reads('time a connection to DA', timed))
  // A host without curl prints nothing, and counts as far.
  return 1_000 * Math.min(...(said.replaceAll(',', '.').match(/\d+\.\d+/g) ?? []).map(Number))
}
