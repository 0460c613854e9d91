import { lastProduced } from '../chain/blocks.ts'
import { eventsSinceStart } from '../evm/client-log.ts'
import type { CommonContext, Host } from '../step-kit/step.ts'
import { highestHead, type MemberStatus } from './members.ts'

/** Enough lines of a leader's log to contain its last block. */
const linesMax = 300

/**
 * The name of the member that makes the blocks; '' while that is unclear. Releases before April 2026 name an old
 * leader, or none, for 10 to 148 s after an election (node.md: Health and role). So the member that logged the newest
 * block comes first, and a node that says it leads while its head stays behind does not count.
 */
export async function whoLeads(
  context: CommonContext,
  members: readonly Pick<MemberStatus, 'host' | 'height' | 'isLeader'>[],
): Promise<string> {
  const top = highestHead(members)
  const made = await Promise.all(members.map(({ host }) => lastMade(context, host)))
  const newest = Math.max(...made)
  if (newest > 0 && newest >= top - 1) return members[made.indexOf(newest)]?.host.spec.name ?? ''
  const [only, ...others] = members.filter((one) => one.isLeader && (one.height ?? 0) >= top - 1)
  return only === undefined || others.length > 0 ? '' : only.host.spec.name
}

/** The last block that a member logged as its own; 0 when its log names none or cannot be read. */
const lastMade = async (context: CommonContext, host: Host) =>
  lastProduced(await eventsSinceStart(context, host, linesMax)) ?? 0

/** For the operator. */
export const leadsInWords = (leader: string) =>
  leader === '' ? 'its nodes do not agree yet on a leader, but make blocks' : `${leader} leads`
