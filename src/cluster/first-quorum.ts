import { heightOf } from '../chain/head.ts'
import { orLeftToOperator, type Restoring, restoreTried } from '../host/start-files/start-files.ts'
import { onEach, runOk, until } from '../step-kit/run-command.ts'
import type { Host, NodesContext } from '../step-kit/step.ts'
import { refusingLoops } from './crash-loop.ts'

export interface QuorumWait {
  readonly members: readonly Host[]
  /** The last block before the downtime. */
  readonly above: number
  readonly timeoutMs: number
}

/** Waits until a quorum has a new block, and returns their names; null when the time is up. */
export function quorumAbove(
  context: NodesContext,
  { members, above, timeoutMs }: QuorumWait,
  meanwhile?: () => Promise<void>,
): Promise<string[] | null> {
  return until(context, { timeoutMs, everyMs: 100 }, async () => {
    const heights = await onEach(members, (host) => heightOf(context, host))
    const names = Object.keys(heights).filter((name) => (heights[name] ?? 0) > above)
    if (names.length >= context.quorum) return names
    await meanwhile?.()
    return null
  })
}

/** For `apply`: a member that ends gets its tried files back. Throws when too many members end at each start. */
export async function awaitFirstQuorum(
  context: NodesContext,
  wait: QuorumWait,
  restore: Restoring,
): Promise<void> {
  if (context.dryRun) return
  const restoreOn = (host: Host) => runOk(context, host, restoreTried(context, host.spec, restore))
  await orLeftToOperator(
    context,
    wait.members,
    quorumAbove(context, wait, refusingLoops(context, wait.members, context.quorum, restoreOn)),
  )
}
