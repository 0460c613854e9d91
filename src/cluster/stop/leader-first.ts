import { leaderAmong } from '../../chain/leader.ts'
import { until } from '../../step-kit/run-command.ts'
import type { Host, NodesContext } from '../../step-kit/step.ts'
import { onReachable } from '../reach.ts'

/** The others wait one second for the leader at most. */
const waits = { timeoutMs: 1_000, everyMs: 10 }

/** Sends the stop signal to a node when it is that node's turn. */
export type InTurn = (signal: () => Promise<unknown>) => Promise<unknown>

/**
 * Stops every node that answers; the others get their signal right after the leader. A block that is begun when its quorum goes
 * stays in the Raft log, signed, and comes into no store (node.md: Path of a block). So no follower may stop before the leader, and
 * the next leader must get no time for a block: `stop` does all else before it calls `inTurn`.
 */
export async function leaderFirst(
  context: NodesContext,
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
    return stop(host, (signal) => signal().finally(free)).finally(free)
  })
}
