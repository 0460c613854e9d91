import { duration } from '../../base/time-words.ts'
import { WhyNot } from '../../base/why-not.ts'
import type { NodeConfig } from '../../evnode/config/config.ts'
import { counterKeys } from '../../evnode/rpc/rpc.ts'
import { orNull, until } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'

/** What one member knows of the chain's blocks on DA. */
export interface DaProgress {
  readonly host: Host
  /** The last block whose header and data a leader has submitted; a follower learns it with each block. */
  readonly submitted: number
  /** The member has seen every block up to this one on DA, and a leader has submitted them. */
  readonly included: number
  /** The node's own included height. A follower counts another chain's blobs too (known-problems.md: 16). */
  readonly counted: number
}

export type DaPace = Pick<NodeConfig, 'daBlockTimeMs' | 'daBatchMs'>

/** A counter of a node's store; 0 when it has none, null when the node does not answer. */
export async function counterOf(context: CommonContext, host: Host, key: string): Promise<number | null> {
  const answer = await orNull(context, () => context.rpc(host).counter(key))
  return answer?.kind === 'ok' ? answer.value : answer?.kind === 'missing' ? 0 : null
}

/** null when the node does not answer. */
export async function readProgress(context: CommonContext, host: Host): Promise<DaProgress | null> {
  const read = (key: string) => counterOf(context, host, key)
  const { submitted, submittedData, included } = counterKeys
  const [headers, data, seen] = await Promise.all([read(submitted), read(submittedData), read(included)])
  if (headers === null || data === null || seen === null) return null
  const lower = Math.min(headers, data)
  return { host, submitted: lower, included: Math.min(seen, lower), counted: seen }
}

/** Leaves out the members that do not answer. A follower may have read a submission that only the leader knows yet. */
export async function progressOf(context: CommonContext, members: readonly Host[]): Promise<DaProgress[]> {
  const answers = await Promise.all(members.map((host) => readProgress(context, host)))
  const all = answers.filter((one) => one !== null)
  return all.map((one) => ({ ...one, included: Math.min(one.counted, highest(all, 'submitted')) }))
}

export const highest = (all: readonly DaProgress[], which: 'submitted' | 'included'): number =>
  Math.max(0, ...all.map((one) => one[which]))

/** A healthy leader submits a block within this time: its batch, and some DA blocks for the inclusion and a retry. */
export const submitWithinMs = ({ daBatchMs, daBlockTimeMs }: DaPace) => daBatchMs + 5 * daBlockTimeMs

/** Every member sees it there some DA blocks later. */
export const includeWithinMs = (pace: DaPace) => submitWithinMs(pace) + 3 * pace.daBlockTimeMs

/** A member that scans a week of DA at a hundred heights a second needs less. */
const risingMaxMs = 1_200_000
/** A busy host may be later than a fast DA's own limit. */
const stillMinMs = 20_000

/**
 * Waits until `look` gives true. It may give a number instead, and the wait goes on while that rises. False when the
 * number has stayed for `stillMs`.
 */
async function whileRising(
  context: CommonContext,
  stillMs: number,
  look: () => Promise<true | number>,
): Promise<boolean> {
  let [last, roseMs] = [-1, context.now()]
  const end = await until(context, { timeoutMs: risingMaxMs, everyMs: 250, dryRun: true }, async () => {
    const seen = await look()
    if (seen === true) return true
    if (seen > last) [last, roseMs] = [seen, context.now()]
    return context.now() - roseMs < Math.max(stillMs, stillMinMs) ? null : false
  })
  return end === true
}

/** A wait is named to the operator after this time. */
const tellsAfterMs = 10_000

/**
 * Waits until block `height` is submitted. null when it is. A leader that waits for a full blob may
 * submit nothing for hours, so it is not waited for.
 */
export async function untilSubmitted(
  context: CommonContext,
  members: readonly Host[],
  height: number,
  pace: DaPace & Pick<NodeConfig, 'daTimeoutMs'>,
): Promise<WhyNot | null> {
  if (!Number.isFinite(pace.daBatchMs)) return null
  const beganMs = context.now()
  let submitted = 0
  let isTold = false
  const isThere = await whileRising(context, submitWithinMs(pace) + pace.daTimeoutMs, async () => {
    submitted = highest(await progressOf(context, members), 'submitted')
    if (submitted >= height) return true
    if (!isTold && context.now() - beganMs > tellsAfterMs) {
      isTold = true
      context.tell(`waiting until block ${height} is on DA; the last one there is ${submitted}`, 'detail')
    }
    return submitted
  })
  return isThere
    ? null
    : new WhyNot(
        `block ${height} is not on DA after ${duration(context.now() - beganMs)}; the last one there is ${submitted}`,
      )
}

/**
 * Waits until the leader itself has submitted every block that a member counts as included; null when it has. A follower
 * may have counted another chain's blobs, and from ev-node v1.5.0 on it never submits a block that it counts.
 */
export async function untilCountedAreSubmitted(
  context: CommonContext,
  members: readonly Host[],
  leader: Host,
  pace: Parameters<typeof untilSubmitted>[3],
): Promise<WhyNot | null> {
  const [most] = (await progressOf(context, members)).sort((a, b) => b.counted - a.counted)
  if (most === undefined) return null
  const missing = await untilSubmitted(context, [leader], most.counted, pace)
  // A leader that waits for a full blob has not been waited for.
  const headers = await counterOf(context, leader, counterKeys.submitted)
  return missing === null && (headers ?? most.counted) >= most.counted
    ? null
    : new WhyNot(
        `${most.host.spec.name} counts block ${most.counted} as included, but the leader has not submitted it`,
      )
}

/** A follower whose included height stays for so many DA blocks has stopped catching up. */
const risesWithinDaBlocks = 10
/** A follower that polls may stay this far behind the best member, by the phases of its two timers. */
const pollsWithinDaBlocks = 2
/** Members that have caught up are level again within so many DA blocks. */
const againWithinDaBlocks = 3
/** A follower whose DA node answers more slowly than DA makes blocks rises for ever, and never comes nearer. */
const nearerWithinDaBlocks = 30

/**
 * Waits until the followers have read DA as far as the leader has written. A leader never reads DA, so a follower that
 * is elected earlier keeps its DA-included height for its whole term (node.md: DA-included height). Returns the
 * followers that stopped catching up. A follower that polls reads DA once in each DA block, and counts once in each, so it
 * may never be level before the submissions pause. Followers that keep up are therefore waited for only briefly.
 * `again`: they kept up a moment ago.
 */
export async function untilFollowersRead(
  context: CommonContext,
  members: readonly Host[],
  followers: readonly Host[],
  { daBlockTimeMs }: DaPace,
  again = false,
): Promise<string[]> {
  const beganMs = context.now()
  const nearMs = againWithinDaBlocks * daBlockTimeMs
  const stillMs = again ? nearMs : risesWithinDaBlocks * daBlockTimeMs
  const best: { readonly atMs: number; readonly included: number }[] = []
  let before: number | undefined
  let behind: readonly DaProgress[] = []
  let nearSinceMs = again ? beganMs : undefined
  let nearest = { blocks: Number.POSITIVE_INFINITY, atMs: beganMs }
  let isTold = again
  await whileRising(context, stillMs, async () => {
    const all = await progressOf(context, members)
    const submitted = highest(all, 'submitted')
    before ??= submitted
    best.push({ atMs: context.now(), included: highest(all, 'included') })
    const dueMs = context.now() - pollsWithinDaBlocks * daBlockTimeMs
    const near = Math.max(before, best.findLast(({ atMs }) => atMs <= dueMs)?.included ?? 0)
    const own = all.filter(({ host }) => followers.includes(host))
    behind = own.filter(({ included }) => included < near)
    if (behind.length === 0) nearSinceMs ??= context.now()
    if (own.every(({ included }) => included >= submitted)) return true
    if (nearSinceMs !== undefined && context.now() - nearSinceMs > nearMs) return true
    const lowest = Math.min(...own.map(({ included }) => included))
    if (near - lowest < nearest.blocks) nearest = { blocks: near - lowest, atMs: context.now() }
    if (context.now() - nearest.atMs > Math.max(nearerWithinDaBlocks * daBlockTimeMs, stillMinMs)) return true
    if (!isTold && context.now() - beganMs > tellsAfterMs) {
      isTold = true
      context.tell(
        `waiting until ${followers.map(({ spec }) => spec.name).join(', ')} can lead: a node that has not read DA up to its head would stall finality as leader`,
        'detail',
      )
    }
    return lowest
  })
  return nearSinceMs === undefined ? behind.map(({ host }) => host.spec.name) : []
}

/** Those of the followers that have read all that is submitted now, or that do not answer. */
export async function levelAmong(
  context: CommonContext,
  members: readonly Host[],
  followers: readonly Host[],
): Promise<Host[]> {
  const all = await progressOf(context, members)
  const submitted = highest(all, 'submitted')
  return followers.filter((host) => !all.some((one) => one.host === host && one.included < submitted))
}

/** A busy host may be later than a fast DA's own limit. */
const againMinMs = 5_000

/**
 * The wait right before the stop for a follower that continues alone. A single sequencer never reads DA, so a submission
 * between this look and the stop would end its DA-included height for good.
 */
export const levelAtStop = (
  context: CommonContext,
  members: readonly Host[],
  follower: Host,
  { daBlockTimeMs }: DaPace,
) => ({
  timeoutMs: Math.max(againMinMs, againWithinDaBlocks * daBlockTimeMs),
  look: async () => (await levelAmong(context, members, [follower])).length > 0 || null,
})
