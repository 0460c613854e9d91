import { isIn, probeMember } from '../../shared/cluster/members.ts'
import { untilFollowersRead } from '../../shared/da/progress.ts'
import { configOn } from '../../shared/host/systemd/started-node.ts'
import { orNull } from '../../shared/run-command.ts'
import type { StepContext } from '../../shared/step.ts'

/**
 * A single sequencer never reads DA, so the source must have read it while it still follows. Returns false when it does
 * not catch up. `again`: once more, right before the stop.
 */
export async function sourceReadsDa(context: StepContext, again = false): Promise<boolean> {
  const { source, nodes } = context
  const seen = await probeMember(context, source)
  if (!isIn(seen) || seen.isLeader) return true
  const behind = await orNull(context, async () =>
    untilFollowersRead(context, nodes, [source], await configOn(context, source), again),
  )
  return behind === null || behind.length === 0
}
