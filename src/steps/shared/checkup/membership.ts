import type { MemberStatus } from '../cluster/members.ts'
import { membersInRaftState } from '../cluster/raft-state.ts'
import { blocks, everyNode, type Finding } from '../finding.ts'
import { raftMembers } from '../host/members.ts'
import { eventsIn } from '../host/systemd/log.ts'
import { orNull } from '../run-command.ts'
import type { StepContext } from '../step.ts'

/** The members that one node's Raft directory names. evnode.yaml only counts for a new directory (node.md: Raft directory). */
export interface Named {
  readonly by: string
  readonly members: readonly string[]
}

/** Leaves out the nodes whose Raft state cannot be read. */
export async function readMembership(context: StepContext, seen: readonly MemberStatus[]): Promise<Named[]> {
  const all = await Promise.all(
    seen.map(async ({ host, unit }) => {
      if (unit === null) return []
      const members = await orNull(context, async () =>
        membersInRaftState(context, host, await eventsIn(context, host, unit.invocation)),
      )
      return members === null || members.length === 0 ? [] : [{ by: host.spec.name, members }]
    }),
  )
  return all.flat()
}

/** Nodes whose Raft state differs from that of most, and members of the cluster that the runbook does not name. */
export function membershipFindings(
  runbook: Parameters<typeof raftMembers>[0],
  named: readonly Named[],
): Finding[] {
  const agreeing = ({ members }: Named) => named.filter((one) => one.members.join() === members.join())
  const usual = named.find((one) => 2 * agreeing(one).length > named.length)
  if (usual === undefined) return []
  const listed = raftMembers(runbook)
  const unlisted = usual.members.filter((one) => !listed.includes(one))
  // A cluster that evha did not make may name all of its nodes in another way than the runbook.
  const isSameCount = unlisted.length === listed.length && usual.members.length === listed.length
  const odd = named
    .filter((one) => !agreeing(usual).includes(one))
    .map(({ by, members }) =>
      blocks(
        by,
        'its Raft directory names other members than those of most nodes',
        'it counts the votes of another cluster',
        `evha repair RUNBOOK ${by}`,
        `${members.join(', ')} here, ${usual.members.join(', ')} on ${usual.by}`,
      ),
    )
  if (unlisted.length === 0 || isSameCount) return odd
  return [
    ...odd,
    blocks(
      everyNode,
      `the cluster has members that the runbook does not name: ${unlisted.join(', ')}`,
      'evha would count votes and the quorum wrongly',
      'write these members into the runbook; or `evha replace RUNBOOK` gives the cluster the members of the runbook',
      `the Raft state of ${usual.by} names ${usual.members.join(', ')}`,
    ),
  ]
}
