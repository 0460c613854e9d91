import { type Advice, advice, onHost } from '../../base/advice.ts'
import type { NodeConfig } from '../../evnode/config/config.ts'
import { isFromFuture, isPruned } from '../../evnode/da.ts'
import { namespaceHexOf } from '../../evnode/da-namespace.ts'
import type { LogEvent } from '../../evnode/log/logs.ts'
import { eventsOfUnit } from '../../host/systemd/log.ts'
import type { NodeSpec } from '../../runbook/node-spec.ts'
import { orNull, until } from '../../step-kit/run-command.ts'
import type { CommonContext, Host } from '../../step-kit/step.ts'
import { readBlock } from '../blocks.ts'
import { heightOf } from '../head.ts'
import { type DaProgress, highest, includeWithinMs, progressOf, submitWithinMs } from './progress.ts'
import { type DaContext, daBy } from './route.ts'
import { lastIncluded } from './start-height.ts'

/** A height that is later than a healthy chain's. */
export interface Late {
  readonly height: number
  /** How long the next block has waited. */
  readonly waitedMs: number
  /** It rose while evha watched, so it catches up. */
  readonly rises: boolean
}

export interface DaStalls {
  readonly progress: readonly DaProgress[]
  /** False when a member did not answer, so that a late height may be missing here. */
  readonly isComplete: boolean
  readonly submitted: Late | null
  /** The members that have not seen submitted blocks on DA. */
  readonly included: readonly (Late & { readonly host: Host })[]
}

/** A node counts its included blocks once in each DA block. */
const watchedDaBlocks = 2

/**
 * Finds the heights that are late, by the times of the blocks. Only a late height is watched, so a healthy chain costs
 * no wait.
 */
export async function inspectStalls(
  context: CommonContext,
  members: readonly Host[],
  config: NodeConfig,
): Promise<DaStalls> {
  const progress = await progressOf(context, members)
  const submitted = highest(progress, 'submitted')
  const best = progress.find((one) => one.submitted === submitted)?.host
  const waited = best === undefined ? null : await waitsOn(context, best, config)
  if (waited === null) return { progress, isComplete: false, submitted: null, included: [] }
  const [unsubmittedMs, ...unseenMs] = await Promise.all([
    waited(submitted),
    ...progress.map(({ included }) => (included < submitted ? waited(included) : 0)),
  ])
  const isUnsubmitted = unsubmittedMs > submitWithinMs(config)
  const withinMs = includeWithinMs({
    ...config,
    daBatchMs: Number.isFinite(config.daBatchMs) ? config.daBatchMs : 0,
  })
  const late = progress.map((one, i) => ({ ...one, ms: unseenMs[i] ?? 0 })).filter(({ ms }) => ms > withinMs)
  let after = progress
  const hasRisen = ({ host, included }: DaProgress) =>
    after.some((one) => one.host === host && one.included > included)
  const hasSubmitted = () => highest(after, 'submitted') > submitted
  if (isUnsubmitted || late.length > 0)
    await until(context, { timeoutMs: watchedDaBlocks * config.daBlockTimeMs, everyMs: 250 }, async () => {
      after = await progressOf(context, members)
      return late.every(hasRisen) && (!isUnsubmitted || hasSubmitted()) ? true : null
    })
  return {
    progress,
    isComplete: progress.length === members.length,
    submitted: isUnsubmitted ? { height: submitted, waitedMs: unsubmittedMs, rises: hasSubmitted() } : null,
    included: late.map((one) => ({
      host: one.host,
      height: one.included,
      waitedMs: one.ms,
      rises: hasRisen(one),
    })),
  }
}

/**
 * The end of a finding about overdue submissions; '' when no node counts more than is submitted. While submissions are
 * on time, a follower is often ahead for a moment.
 */
export function falseHeightsInWords(
  nodes: readonly (Pick<DaProgress, 'included' | 'counted'> & { readonly name: string })[],
): string {
  const ahead = nodes.filter(({ included, counted }) => counted > included)
  if (ahead.length === 0) return ''
  const heights = ahead.map(({ name, counted }) => `${counted} on ${name}`).join(', ')
  return `. These included heights are false: ${heights}. DA has not confirmed those blocks, and a follower also counts another chain's blobs in the namespace`
}

/** How long the block after a height has waited, by one node's blocks; null when the node does not answer. */
async function waitsOn(context: CommonContext, host: Host, { lazyMode, blockTimeMs }: NodeConfig) {
  const timeOf = async (height: number) =>
    (await orNull(context, () => readBlock(context, host, height)))?.timeMs
  const head = await orNull(context, () => heightOf(context, host))
  // The chain's own clock counts, unless its newest block may be old.
  const nowMs = head === null ? undefined : lazyMode ? context.now() : await timeOf(head)
  if (head === null || nowMs === undefined) return null
  return async (height: number) => {
    // The first block has the time of the genesis, and a node that prunes has no old ones.
    const madeMs = height === 0 ? undefined : await timeOf(height + 1)
    return madeMs === undefined ? Math.max(0, head - height - 1) * blockTimeMs : nowMs - madeMs
  }
}

/**
 * What a DA node has at the place of the member's last included block; null when that is unknown. After `pruned` or `lost`
 * no start height helps.
 */
export async function lastBlobsOn(
  context: DaContext,
  host: Host,
  config: NodeConfig,
): Promise<'there' | 'pruned' | 'lost' | null> {
  const place = await lastIncluded(context, host)
  if (place === null) return null
  const { block, at } = place
  const blobs = await orNull(context, () =>
    daBy(context, host, config).headerBlobs(Math.max(1, at), namespaceHexOf(config.daNamespace)),
  )
  if (blobs === null) return null
  if (isPruned(blobs)) return 'pruned'
  // A member that has included nothing knows of no blob.
  if (at === 0) return null
  // The node has seen a header of that height there, perhaps another chain's.
  if (blobs.kind === 'ok') return blobs.value.some(({ header }) => header.height === block) ? 'there' : 'lost'
  return isFromFuture(blobs) ? 'lost' : null
}

export const hasDaError = (events: readonly LogEvent[]): boolean =>
  events.some(({ kind }) => kind === 'daFailed')

/** The node gives a submission no deadline, so one that hangs logs nothing (node.md: DA). `restart` is the command that ends it. */
export const cureOfUnsent = ({ name, unit }: NodeSpec, isLogSilent: boolean, restart: Advice): Advice =>
  isLogSilent
    ? advice`its log has no failed submission, so one probably hangs, which only a restart ends. A node with da.tx_signer starts only if its endpoint answers calls, so make sure of that. Then: ${restart}`
    : advice`read what DA answers, ${onHost(name, `journalctl -u ${unit} | grep 'DA.*submission failed'`)}`

/** The same after a look at the host's log. */
export async function findCureOfUnsent(context: CommonContext, host: Host, restart: Advice): Promise<Advice> {
  const events = await orNull(context, () => eventsOfUnit(context, host))
  return cureOfUnsent(host.spec, events !== null && !hasDaError(events), restart)
}
