// A single sequencer never reads DA. Its included height stops for good if its store counts a block as submitted, and has not seen it
// on DA (node.md: DA-included height). A follower's store is like that after every submission, until it has read DA. A leader's is not.

import { blocksBetween } from '../../chain/blocks.ts'
import { isPaused, type LastWait } from '../../chain/da/before-stop.ts'
import { counterOf, type DaPace, levelAtStop } from '../../chain/da/progress.ts'
import { leaderAmong } from '../../chain/leader.ts'
import { counterKeys } from '../../evnode/rpc/rpc.ts'
import { orNull, until } from '../../step-kit/run-command.ts'
import type { CommonContext, Host, NodesContext } from '../../step-kit/step.ts'

/** Data may be some blocks of DA later than its headers, and a busy host later than a fast DA's own limit. */
const includesWithinMs = ({ daBlockTimeMs }: DaPace) => Math.max(4 * daBlockTimeMs, 20_000)
/** More blocks than these are taken to have transactions. */
const emptyBlocksMax = 200

interface Submitted {
  readonly headers: number
  readonly data: number
}

async function submittedBy(context: CommonContext, host: Host): Promise<Submitted | null> {
  const [headers, data] = await Promise.all([
    counterOf(context, host, counterKeys.submitted),
    counterOf(context, host, counterKeys.submittedData),
  ])
  return headers === null || data === null ? null : { headers, data }
}

/** No height shows that a node has read a header without its data, or data without its header. Empty blocks have no data on DA. */
async function covers(context: CommonContext, host: Host, included: number, { headers, data }: Submitted) {
  if (included < headers || data - included > emptyBlocksMax) return false
  const later = await orNull(context, () => blocksBetween(context, host, included + 1, data))
  return later?.every(({ transactionCount }) => transactionCount === 0) === true
}

/** Whether a leader knows what the leaders before it have submitted. It knows its own submissions, and saves them at a clean stop. */
export async function knowsDa(context: CommonContext, leader: Host, pace: DaPace): Promise<boolean> {
  const submitted = await submittedBy(context, leader)
  if (submitted === null) return false
  let included = 0
  const waits = { timeoutMs: includesWithinMs(pace), everyMs: 500, dryRun: true }
  const isCovered = await until<boolean>(context, waits, async () => {
    included = (await counterOf(context, leader, counterKeys.included)) ?? included
    return (await covers(context, leader, included, submitted)) || null
  })
  // While DA takes no more, one part of the last blocks stays missing.
  return isCovered ?? included >= Math.min(submitted.headers, submitted.data)
}

export interface FinalityAtStop {
  /** For `holdAndSeal`. */
  readonly lastly?: LastWait
  /** Right before the stop: the members from whose stores a single sequencer would keep finality. Unknown after a change of the leader. */
  readDa(): Promise<string[] | undefined>
}

/** The source's own store spares the downtime a copy. But it counts only under a pause, because a submission may follow any look. */
export async function finalityAtStop(
  context: NodesContext,
  leader: Host,
  pace: DaPace,
): Promise<FinalityAtStop> {
  const { source } = context
  const leaders = (await knowsDa(context, leader, pace)) ? [leader.spec.name] : []
  let hasRead = false
  async function readDa(): Promise<string[] | undefined> {
    if (((await leaderAmong(context, context.nodes)) ?? leader) !== leader) return undefined
    return hasRead && isPaused(context, leader) ? [source.spec.name, ...leaders] : leaders
  }
  if (leader === source) return { readDa }
  const level = levelAtStop(context, [leader, source], source, pace)
  async function look(): Promise<true | null> {
    if (!isPaused(context, leader)) return leaders.length > 0 || level.look()
    if ((await level.look()) === null) return null
    const submitted = await submittedBy(context, leader)
    const included = await counterOf(context, source, counterKeys.included)
    // A higher one may come from another chain's blobs.
    hasRead = included === submitted?.headers && (await covers(context, source, included, submitted))
    return true
  }
  return { lastly: { ...level, look }, readDa }
}
