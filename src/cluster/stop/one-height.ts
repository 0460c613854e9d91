// A build that computes another state must execute no block that the former build has executed on another member.

import { advice, cited } from '../../base/advice.ts'
import { heightOf } from '../../chain/head.ts'
import { guardStatusOn } from '../../host/guard/guard-status.ts'
import { holdBarriers } from '../../host/guard/member-guard.ts'
import { orNull, runCommand, runOk, stuck, until } from '../../step-kit/run-command.ts'
import type { Host, NodesContext } from '../../step-kit/step.ts'
import type { StopMembers } from './all.ts'

/** A leader may be caught between its two barriers, where its log does not show whether it executes a block. */
const attemptsMax = 8
/** A barrier that had passed already leads to the next entry within this time. */
const settlesMs = 500
/** The guard restarts a leader that makes no block for longer. */
const equalMaxMs = 12_000

/** null unless all members report the same height. */
async function commonHeight(context: NodesContext): Promise<number | null> {
  const [first = null, ...others] = await Promise.all(context.nodes.map((host) => heightOf(context, host)))
  return others.every((height) => height === first) ? first : null
}

/** Stops all members, and returns the height that all of them had just before. The caller compares it with their Raft logs. */
export async function stopAtOneHeight(
  context: NodesContext,
  leader: Host,
  stop: StopMembers,
): Promise<number> {
  const isGuarded = (await guardStatusOn(context, leader)).silentMs !== null
  const equal = () =>
    until(context, { timeoutMs: equalMaxMs, everyMs: 50, dryRun: 0 }, () => commonHeight(context))
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const hold = holdBarriers(leader.spec, context.now())
    try {
      if (isGuarded) await runOk(context, leader, hold('begin')).then(() => context.sleep(settlesMs))
      const height = await equal()
      const isBetween = async () =>
        context.dryRun ||
        !isGuarded ||
        Number((await runCommand(context, leader, hold('executed'))).stdout) === height
      if (height !== null && (await isBetween())) {
        await stop()
        return height
      }
    } finally {
      if (isGuarded) await orNull(context, () => runOk(context, leader, hold('end')))
    }
    // TCP sends the dropped barrier again by then.
    await context.sleep(4 * settlesMs)
  }
  throw stuck(
    `the members did not reach the same height in ${attemptsMax} attempts`,
    advice`${cited('check')} says which one is behind`,
  )
}
