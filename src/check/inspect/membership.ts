import { type FoundCluster, findCluster } from '../../cluster/found.ts'
import { refuseOldPrograms } from '../../cluster/member/old-programs.ts'
import { isIn, type MemberStatus, probeMembers } from '../../cluster/members.ts'
import { membersInRaftState } from '../../cluster/raft-state.ts'
import { eventsIn } from '../../host/systemd/log.ts'
import { refuseBlocked } from '../../step-kit/finding.ts'
import { orNull } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, NodesContext } from '../../step-kit/step.ts'
import { raftLinkFindings } from '../preflight/links.ts'
import { disagreements, membershipFindings, type Named } from '../rules/membership.ts'

/** Leaves out the nodes whose Raft state cannot be read. */
export async function readMembership(
  context: CommonContext,
  seen: readonly MemberStatus[],
): Promise<Named[]> {
  const all = await Promise.all(
    seen.map(async ({ host, unit }) => {
      if (unit === null) return []
      const members = await orNull(context, () => raftMembersOf(context, host, unit))
      return members === null || members.length === 0 ? [] : [{ by: host.spec.name, members }]
    }),
  )
  return all.flat()
}

/** The members that a node's Raft directory names; empty when it names none. */
export const raftMembersOf = async (context: CommonContext, host: Host, unit: MemberStatus['unit']) =>
  membersInRaftState(context, host, await eventsIn(context, host, unit?.invocation ?? ''))

/**
 * Finds the cluster for a command that takes a node down. Throws EvhaError 'blocked' also when it would count the votes
 * of other members, or of one that an election would leave out, and beside an old guard or launcher.
 */
export async function findVotingCluster(context: NodesContext): Promise<FoundCluster> {
  // With an outdated runbook every other refusal would be about a node that has left.
  const running = (await probeMembers(context, context.nodes)).filter(isIn)
  refuseBlocked(disagreements(context.runbook, await readMembership(context, running)), true)
  // The ports come next: `findCluster` would send a member behind a closed one to a repair, which refuses it.
  refuseBlocked(await raftLinkFindings(context, context.nodes), true)
  const found = await findCluster(context)
  const named = await readMembership(context, await probeMembers(context, context.nodes))
  refuseBlocked(membershipFindings(context.runbook, named), true)
  await refuseOldPrograms(context)
  return found
}
