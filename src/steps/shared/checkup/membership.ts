import { blocked } from '../../../base/errors.ts'
import { type MemberStatus, probeMembers } from '../cluster/members.ts'
import { membersInRaftState } from '../cluster/raft-state.ts'
import { blocks, everyNode, type Finding } from '../finding.ts'
import { raftMembers } from '../host/members.ts'
import { eventsIn } from '../host/systemd/log.ts'
import { orNull } from '../run-command.ts'
import type { CommonContext, NodesContext } from '../step.ts'

/** The members that one node's Raft directory names. evnode.yaml only counts for a new directory (node.md: Raft directory). */
export interface Named {
  readonly by: string
  readonly members: readonly string[]
}

/** Leaves out the nodes whose Raft state cannot be read. */
export async function readMembership(
  context: CommonContext,
  seen: readonly MemberStatus[],
): Promise<Named[]> {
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

type Listed = Parameters<typeof raftMembers>[0]

/** The list that most nodes have; undefined when there is none. */
const usualIn = (named: readonly Named[]): Named | undefined =>
  named.find((one) => 2 * named.filter((other) => agree(one, other)).length > named.length)

const agree = (one: Named, other: Named) => one.members.join() === other.members.join()

/** The members of the cluster that the runbook does not name, as `id@address`. */
export function unlistedMembers(runbook: Listed, named: readonly Named[]): string[] {
  const members = usualIn(named)?.members ?? []
  const listed = raftMembers(runbook)
  const unlisted = members.filter((one) => !listed.includes(one))
  // A cluster that evha did not make may name all of its nodes in another way than the runbook.
  return unlisted.length === listed.length && members.length === listed.length ? [] : unlisted
}

/** Nodes whose Raft state differs from that of most, and members of the cluster that the runbook does not name. */
export function membershipFindings(runbook: Listed, named: readonly Named[]): Finding[] {
  const usual = usualIn(named)
  if (usual === undefined) return []
  const unlisted = unlistedMembers(runbook, named)
  const odd = named
    .filter((one) => !agree(one, usual))
    .map(({ by, members }) =>
      blocks(
        by,
        'its Raft directory names other members than those of most nodes',
        'it counts the votes of another cluster',
        `evha repair RUNBOOK ${by}`,
        `${members.join(', ')} here, ${usual.members.join(', ')} on ${usual.by}`,
      ),
    )
  if (unlisted.length === 0) return odd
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

/** For a command that takes a node down. Throws EvhaError 'blocked' when it would count the votes of other members. */
export async function refuseOtherMembership(context: NodesContext): Promise<void> {
  const named = await readMembership(context, await probeMembers(context, context.nodes))
  const [first] = membershipFindings(context.runbook, named)
  if (first !== undefined) throw blocked(`${first.host}: ${first.what}`, first.cure)
}
