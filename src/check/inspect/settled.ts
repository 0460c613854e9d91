import { effectiveConfig } from '../../evnode/config/effective.ts'
import { claimPath } from '../../host/fence/claim.ts'
import { memberFenceFiles } from '../../host/fence/member-fence.ts'
import { permitDirs } from '../../host/fence/permits.ts'
import { fileExists } from '../../host/files/swap.ts'
import { readNodeFiles } from '../../host/systemd/started-node.ts'
import { permitDropInPath } from '../../host/systemd/unit-files.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { unlessUnread } from '../../step-kit/run-command.ts'
import type { Host, StepContext } from '../../step-kit/step.ts'

/**
 * Whether the source, or without it another host, has the files of a finished cluster, and no run has claimed it. Such
 * a chain is a cluster even while none of its nodes runs.
 */
export async function isSettledCluster(context: StepContext, isNew: boolean): Promise<boolean> {
  const { nodes, source } = context
  const asked = nodes.includes(source) ? [source] : nodes
  return (
    await Promise.all(asked.map((host) => unlessUnread(() => isSettled(context, host, isNew))))
  ).includes(true)
}

async function isSettled(context: StepContext, host: Host, isNew: boolean): Promise<boolean> {
  const { spec } = host
  const { load, dropIns } = await unitStateOn(context, host)
  if (load !== 'loaded' || dropIns.includes(permitDropInPath(spec))) return false
  // The fence says it also when the node's home cannot be read. On hosts that were emptied for a new chain it is a leftover.
  const isFenced =
    dropIns.includes(memberFenceFiles(spec).dropIn) &&
    (!isNew || (await fileExists(context, host, `${permitDirs(spec).durable}/raft`)))
  const isMember = isFenced || effectiveConfig(await readNodeFiles(context, host)).raft.enable
  return isMember && !(await fileExists(context, host, claimPath(spec)))
}
