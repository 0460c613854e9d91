import { type Advice, advice, cited } from '../base/advice.ts'
import { duration } from '../base/time-words.ts'
import { byRestart, type DaAccess, inspectAccess, slowestMs, submitBlockerIn } from '../chain/da/access.ts'
import { downtimesInWords, forcedDowntimes } from '../chain/da/forced.ts'
import { daHostPort } from '../chain/da/outlook.ts'
import {
  highest,
  progressOf,
  untilCountedAreSubmitted,
  untilFollowersRead,
  untilSubmitted,
} from '../chain/da/progress.ts'
import { type DaContext, ownRoute } from '../chain/da/route.ts'
import { findCureOfUnsent, lastBlobsOn } from '../chain/da/stalls.ts'
import { isPolled } from '../evnode/config/da-polling.ts'
import { daTripsToStart } from '../evnode/da.ts'
import { configOn } from '../host/systemd/started-node.ts'
import type { GateEvidence } from '../step-kit/facts.ts'
import type { Finding } from '../step-kit/finding.ts'
import { orNull, stuck, until } from '../step-kit/run-command.ts'
import type { Host } from '../step-kit/step.ts'
import { refuseDeparting } from './agreement.ts'
import type { MemberStatus } from './members.ts'

// DA in the procedures that take members of a running cluster down or bring them back.

/** The members of a cluster, and its leader's name; '' when that is unknown. */
export interface Led {
  readonly members: readonly Host[]
  readonly leader: string
}

function leaderIn({ members, leader }: Led): Host {
  const host = members.find(({ spec }) => spec.name === leader) ?? members[0]
  if (host === undefined) throw new Error('a cluster has members')
  return host
}

/** The route with which a member runs. */
const accessOf = async (context: DaContext, host: Host): Promise<DaAccess> =>
  inspectAccess(context, host, await configOn(context, host), byRestart)

const blockerOf = (access: DaAccess | null): Finding | undefined => submitBlockerIn(access?.findings ?? [])

/**
 * The lines of a gate before a leader is touched, and the answer time of the slowest DA node. The members in `changing`
 * are judged by the runbook's route, which they are about to get.
 */
export async function daEvidence(
  context: DaContext,
  cluster: Led,
  changing: readonly Host[] = [],
): Promise<{ rows: GateEvidence['evidence']; answerMs: number }> {
  const { members } = cluster
  const [all, progress, config] = await Promise.all([
    Promise.all(
      members.map(async (host) => {
        const present = await configOn(context, host)
        const route = { ...present, ...(changing.includes(host) ? await ownRoute(context, host) : {}) }
        const access = await inspectAccess(context, host, route, byRestart)
        const isMoved = access.head.kind === 'ok' && daHostPort(route) !== daHostPort(present)
        return { ...access, lacksBlobs: isMoved && (await lastBlobsOn(context, host, route)) === 'lost' }
      }),
    ),
    progressOf(context, members),
    configOn(context, leaderIn(cluster)),
  ])
  const forced = downtimesInWords(await forcedDowntimes(context, members, config))
  const lowest = Math.min(...progress.map(({ included }) => included))
  return {
    answerMs: slowestMs(all),
    rows: [
      ['DA', `submitted up to block ${highest(progress, 'submitted')}; every member has included ${lowest}`],
      ...all
        .flatMap((one) => blockerOf(one) ?? [])
        .map(({ host, what }) => ['', `${host} could not submit: ${what}`] as const),
      ...all
        .filter(({ lacksBlobs }) => lacksBlobs)
        .map(
          ({ spec, route }) =>
            [
              '',
              `DA on ${daHostPort(route)} lacks the chain's blobs, so it is another network or has lost them; finality would stop on ${spec.name}`,
            ] as const,
        ),
      ...(forced === '' ? [] : [['forced inclusion', forced] as const]),
    ],
  }
}

/** Before the leader is taken down: any follower may be the next one. `again`: once more, right before its stop. */
export async function beforeLeaderLeaves(context: DaContext, cluster: Led, again = false): Promise<void> {
  const { members, leader } = cluster
  if (!again) await refuseDeparting(context, members, leader)
  const followers = members.filter(({ spec }) => spec.name !== leader)
  const behind = await untilFollowersRead(
    context,
    members,
    followers,
    await configOn(context, leaderIn(cluster)),
    again,
  )
  if (behind.length > 0)
    context.tell(
      `the DA-included height of ${behind.join(', ')} does not catch up; \`evha check RUNBOOK\` says why`,
    )
}

/** Before each member of an upgrade. Throws while a member would skip blocks that DA lacks, if it led with the new build. */
export async function beforeNewBuild(context: DaContext, cluster: Led): Promise<void> {
  if (context.dryRun || cluster.leader === '') return
  const leader = leaderIn(cluster)
  const missing = await untilCountedAreSubmitted(
    context,
    cluster.members,
    leader,
    await configOn(context, leader),
  )
  if (missing !== null)
    throw stuck(
      `${missing.why}; with ev-node v1.5.0 or later that member would never submit it`,
      advice`let the leader submit first: ${cited('check')} says what stops it. Then ${cited('resume')}`,
    )
}

/** A node counts its included blocks once in each DA block. */
const countsWithinDaBlocks = 3

/**
 * Whether the leader was elected before it had read DA. Its DA-included height then stays until it follows again.
 * Returns when any follower can lead.
 */
export async function leaderMissesDa(context: DaContext, cluster: Led): Promise<boolean> {
  if (cluster.leader === '') return false
  await beforeLeaderLeaves(context, cluster)
  const leader = leaderIn(cluster)
  const followers = (await progressOf(context, cluster.members)).filter(({ host }) => host !== leader)
  const read = highest(followers, 'included')
  const timeoutMs = countsWithinDaBlocks * (await configOn(context, leader)).daBlockTimeMs
  const follows = await until(context, { timeoutMs, everyMs: 250 }, async () =>
    highest(await progressOf(context, [leader]), 'included') >= read ? true : null,
  )
  return follows === null
}

/** Why blocks do not reach DA, and what to do. */
export interface NotSubmitted {
  readonly why: string
  readonly cure: Advice
}

/** Waits until block `height` is on DA; null when it is. */
export async function whyNotSubmitted(
  context: DaContext,
  cluster: Led,
  height: number,
): Promise<NotSubmitted | null> {
  const leader = leaderIn(cluster)
  const missing = await untilSubmitted(context, cluster.members, height, await configOn(context, leader))
  if (missing === null) return null
  const blocker = blockerOf(await orNull(context, () => accessOf(context, leader)))
  if (blocker !== undefined)
    return { why: `${missing.why}; ${blocker.host}: ${blocker.what}`, cure: blocker.cure }
  // A run is open, so `evha restart` would refuse.
  const byGuard = `wait three minutes, in which the guard of ${leader.spec.name} gives the lead to a member that can take it`
  return { why: missing.why, cure: await findCureOfUnsent(context, leader, byGuard) }
}

/** The same, and throws when the block is not on DA. `then` is what to type after the cure. */
export async function mustSubmit(
  context: DaContext,
  cluster: Led,
  height: number,
  then = cited('resume'),
): Promise<void> {
  const not = await whyNotSubmitted(context, cluster, height)
  if (not !== null) throw stuck(`the cluster makes blocks, but ${not.why}`, advice`${not.cure}; then ${then}`)
}

/** A node with a fast DA has opened its RPC by then. */
const upWithinMs = 8_000

/**
 * For each inspection of a wait: tells once when DA is why a running member does not answer. A node connects to DA
 * before it starts Raft, unless it polls (node.md: DA at a start). The question runs beside the wait, because it may take
 * a minute.
 */
export function daWaitReporter(context: DaContext): (seen: readonly MemberStatus[]) => void {
  const closedSince = new Map<Host['spec']['name'], number>()
  const asked = new Set<string>()
  const tell = async (host: Host) => {
    const access = await accessOf(context, host)
    if (isPolled(access.route.daAddress)) return
    const blocker = access.head.kind !== 'ok' ? blockerOf(access) : undefined
    const ms = daTripsToStart * access.answerMs
    if (blocker !== undefined) context.tell(`${host.spec.name} waits for DA at its start: ${blocker.what}`)
    else if (ms >= upWithinMs / 2)
      context.tell(
        `${host.spec.name} waits for DA at its start, about ${duration(ms)}: ${daHostPort(access.route)} is slow`,
      )
  }
  return (seen) => {
    for (const { host, reason } of seen) {
      const { name } = host.spec
      const sinceMs = closedSince.get(name) ?? context.now()
      if (reason === 'closed') closedSince.set(name, sinceMs)
      else closedSince.delete(name)
      if (reason !== 'closed' || asked.has(name) || context.now() - sinceMs < upWithinMs) continue
      asked.add(name)
      // The wait itself reports a host that fails.
      tell(host).catch(() => undefined)
    }
  }
}
