import type { LastWait } from '../../../chain/da/before-stop.ts'
import { type DaPace, levelAtStop, untilFollowersRead } from '../../../chain/da/progress.ts'
import { isIn, probeMember } from '../../../cluster/members.ts'
import { configOn } from '../../../host/systemd/started-node.ts'
import { orNull } from '../../../step/run-command.ts'
import type { Host } from '../../../step/step.ts'
import type { MigrationContext } from '../facts.ts'

// A single sequencer never reads DA, so the source must have read it while it still follows.

/** null unless the source follows. */
async function paceOfFollower(context: MigrationContext): Promise<DaPace | null> {
  const seen = await probeMember(context, context.source)
  return isIn(seen) && !seen.isLeader ? orNull(context, () => configOn(context, context.source)) : null
}

/** Returns false when the source does not catch up. */
export async function sourceReadsDa(context: MigrationContext): Promise<boolean> {
  const pace = await paceOfFollower(context)
  if (pace === null) return true
  const behind = await orNull(context, () =>
    untilFollowersRead(context, context.nodes, [context.source], pace),
  )
  return behind === null || behind.length === 0
}

/** The same once more, for the moment of the stop. */
export async function sourceLevelAtStop(
  context: MigrationContext,
  running: readonly Host[],
): Promise<{ readonly lastly?: LastWait }> {
  const pace = context.facts.weighRollback?.da === undefined ? null : await paceOfFollower(context)
  return pace === null ? {} : { lastly: levelAtStop(context, running, context.source, pace) }
}
