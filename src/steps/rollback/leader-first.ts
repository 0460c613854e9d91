import { until } from '../ask.ts'
import { onReachable } from '../cluster/reach.ts'
import type { Host, StepContext } from '../step.ts'

/** The others wait this long for the leader at most. */
const aheadMs = 1_000
const waits = { timeoutMs: aheadMs, everyMs: 20 }

/** Sends the stop signal to a node when it is that node's turn. */
export type InTurn = (signal: () => Promise<unknown>) => Promise<unknown>

/**
 * Stops every node that answers. The others get their signal as soon as the leader has handed over. A block that is begun when
 * its quorum goes stays in the Raft log, signed, and comes into no store (node.md: Path of a block). So the leader needs the
 * others until then, and the next leader must get no time for a block: `stop` does all else before it calls `inTurn`.
 */
export async function leaderFirst(
  context: StepContext,
  hosts: readonly Host[],
  stop: (host: Host, inTurn: InTurn) => Promise<void>,
): Promise<{ readonly unreached: readonly string[] }> {
  const leader = await leaderAmong(context, hosts)
  let isLed = leader !== undefined
  const free = () => {
    isLed = false
  }
  return onReachable(context, hosts, (host) => {
    if (host !== leader)
      return stop(host, async (signal) => {
        await until(context, waits, () => Promise.resolve(isLed ? null : true))
        await signal()
      })
    return stop(host, async (signal) => {
      await signal()
      await until(context, waits, async () => ((await leads(context, host)) ? null : true))
      free()
    }).finally(free)
  })
}

async function leads(context: StepContext, host: Host): Promise<boolean> {
  const role = await context.rpc(host).raftNode()
  return role.kind === 'ok' && role.value.isLeader
}

/** Where nobody says that it leads, or several do, none goes first. */
async function leaderAmong(context: StepContext, hosts: readonly Host[]): Promise<Host | undefined> {
  const roles = await Promise.all(hosts.map((host) => leads(context, host)))
  const leaders = hosts.filter((_, k) => roles[k])
  return leaders.length === 1 ? leaders[0] : undefined
}
