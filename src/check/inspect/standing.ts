import { lastProduced } from '../../chain/blocks.ts'
import { refusalsIn } from '../../chain/da/oversized.ts'
import { hasDaError } from '../../chain/da/stalls.ts'
import { heightOf } from '../../chain/head.ts'
import { highestHead, isIn, type MemberStatus, probeTwice, probeWithin } from '../../cluster/members.ts'
import { markCutOff } from '../../cluster/raft-state.ts'
import { endingIn, refusedStartIn, sinceFailedStart } from '../../evnode/log/ending.ts'
import { type LogEvent, lastFatalError, readLog } from '../../evnode/log/logs.ts'
import { refusedBlock } from '../../evnode/log/state-seen.ts'
import { linesOfUnit } from '../../host/systemd/log.ts'
import { unitStateOn } from '../../host/systemd/unit-state.ts'
import { orNull, until } from '../../step-kit/run-command.ts'
import type { CommonContext, NodesContext } from '../../step-kit/step.ts'
import { ifKnown, type Measured, measure } from '../measured.ts'
import { crashesMin } from '../roster.ts'
import type { ChainPace, LogSummary, NodeStanding, Standing, Status } from '../snapshot.ts'

/** A chain with slower blocks need not make one while evha watches. */
const watchedBlockMaxMs = 10_000
/** The next block comes within two block times plus this. */
const newBlockMs = 3_000

export const paceOf = (chain: { readonly blockTimeMs: number; readonly isLazy: boolean }): ChainPace => ({
  blockTimeMs: chain.blockTimeMs,
  mayRest: chain.isLazy || chain.blockTimeMs > watchedBlockMaxMs,
})

export const usualPace = paceOf({ blockTimeMs: 1_000, isLazy: false })

/**
 * Inspects every node twice, some blocks apart. Reads only. With `answersWithinMs` a silent host holds up nothing for
 * longer, and is unknown.
 */
export async function inspectStanding(
  context: NodesContext,
  pace: ChainPace | Promise<ChainPace> = usualPace,
  answersWithinMs?: number,
): Promise<Standing> {
  const probed = await Promise.all(
    context.nodes.map((host) =>
      answersWithinMs === undefined ? probeTwice(context, host) : probeWithin(context, host, answersWithinMs),
    ),
  )
  const logs = probed.map((one) => logOf(context, one))
  const [heights, marked, stayed] = await Promise.all([
    watchHeads(context, probed, await pace),
    markCutOff(context, probed),
    Promise.all(probed.map(async (one, k) => staysUp(context, one, await logs[k]))),
  ])
  const nodes = probed.map(async (one, k): Promise<NodeStanding> => {
    const [hasStayedUp = notAsked, height = null] = [stayed[k], heights[k]]
    const { reason, unreadRaftLog } = marked[k] ?? one
    const isSilentNow = height === null && isIn(one) && ifKnown(hasStayedUp) === true
    return {
      spec: one.host.spec,
      status: statusOf(one),
      // The first reading lacks the end of a process that has not stayed up, and would show an older failure as its cause.
      log: ifKnown(hasStayedUp) === false ? await logOf(context, one) : ((await logs[k]) ?? notAsked),
      later: isSilentNow
        ? { unknown: 'it answered once, and then stopped answering' }
        : 'value' in hasStayedUp
          ? { value: { height, hasStayedUp: hasStayedUp.value } }
          : hasStayedUp,
      isCutOff:
        unreadRaftLog === undefined
          ? { value: reason === 'cutOff' }
          : { unknown: `its Raft log cannot be read: ${unreadRaftLog}` },
    }
  })
  return {
    atMs: context.now(),
    source: context.source.spec.name,
    pace: await pace,
    nodes: await Promise.all(nodes),
  }
}

export const notAsked = { unknown: 'its host does not answer' } as const

function statusOf({ host: _, silence, ...status }: MemberStatus): Measured<Status> {
  if (silence === undefined) return { value: status }
  if (silence.cure !== undefined) return { unknown: silence.why, cure: silence.cure }
  if (silence.isLost) return { value: { ...status, refusal: silence.why } }
  return { unknown: `its state cannot be read: ${silence.why}` }
}

/** The heads when each member has a new block, or the time is up. */
async function watchHeads(
  context: CommonContext,
  probed: readonly MemberStatus[],
  { blockTimeMs, mayRest }: ChainPace,
): Promise<(number | null)[]> {
  const members = probed.filter(isIn)
  const watched = members.length > 0 ? members : probed.filter(({ height }) => height !== null)
  const heights: (number | null)[] = probed.map(() => null)
  const top = highestHead(watched)
  const heightNow = (one: MemberStatus) => heights[probed.indexOf(one)] ?? 0
  const timeoutMs = newBlockMs + (mayRest ? 0 : 2 * blockTimeMs)
  await until(context, { timeoutMs, everyMs: 200 }, async () => {
    await Promise.all(
      watched.map(async (one) => {
        const k = probed.indexOf(one)
        heights[k] = (await orNull(context, () => heightOf(context, one.host))) ?? heights[k] ?? null
      }),
    )
    const haveRisen = watched.every((one) => heightNow(one) > (one.height ?? 0))
    return watched.length === 0 || (haveRisen && watched.some((one) => heightNow(one) > top)) ? true : null
  })
  return heights
}

/** A process that systemd has restarted counts once it is this old, and after several quick ends this old. */
const [youngMs, youngInLoopMs] = [5_000, 15_000]

/** Whether the process of a running node is still the same, now and when it has outlived its start. */
export async function staysUp(
  context: CommonContext,
  { host, unit }: MemberStatus,
  log: Measured<LogSummary> | undefined,
): Promise<Measured<boolean>> {
  if (unit === null) return notAsked
  if (unit.active !== 'active') return { value: true }
  const { upMs = 0, livesMs = [] } = ifKnown(log ?? notAsked) ?? {}
  const quickEnds = livesMs.slice(1 - crashesMin).filter((ms) => ms < youngInLoopMs).length
  const ageMs = unit.restarts === 0 ? 0 : quickEnds === crashesMin - 1 ? youngInLoopMs : youngMs
  const endMs = context.now() + ageMs - upMs
  return measure('its state cannot be read', async () => {
    for (;;) {
      const { invocation, active } = await unitStateOn(context, host)
      if (invocation !== unit.invocation || active !== 'active') return false
      if (context.dryRun || context.now() >= endMs) return true
      await context.sleep(500)
    }
  })
}

export const logOf = async (
  context: CommonContext,
  { host, unit }: MemberStatus,
): Promise<Measured<LogSummary>> =>
  unit === null
    ? notAsked
    : measure('its log cannot be read', async () => summaryOfText(await linesOfUnit(context, host)))

export function summaryOfText(log: string): LogSummary {
  const summary = summaryOf(readLog(log))
  const hasOwnError = summary.error !== '' && lastFatalError(readLog(sinceFailedStart(log))) !== ''
  const [ending, refusedStart] = [hasOwnError ? '' : endingIn(log), refusedStartIn(log)]
  return {
    ...summary,
    ...(ending === '' ? {} : { ending }),
    ...(refusedStart === null ? {} : { refusedStart }),
  }
}

/** Each process logs the start of its Raft, unless it ends before. */
const isStart = ({ kind }: LogEvent) => kind === 'raftInitialized'

/** A lead that ends later than this after its guard's hand-over was lost for another reason. */
const handOverMaxMs = 20_000

export function summaryOf(events: readonly LogEvent[]): LogSummary {
  const nowMs = events.at(-1)?.atMs ?? 0
  const starts = events.flatMap((event, at) => (isStart(event) ? [at] : []))
  const timeAt = (at: number | undefined) => events[at ?? 0]?.atMs ?? nowMs
  const lives = starts.slice(1).map((end, k) => events.slice(starts[k], end))
  const worked = events.findLastIndex(({ kind }) => kind === 'produced' || kind === 'syncing')
  const error = lastFatalError(events.slice(Math.max(0, worked)))
  const lastGood = lives.findLastIndex((life) => lastFatalError(life) === '')
  const elected = events.findLastIndex(({ kind }) => kind === 'leading')
  const firstLed = elected < 0 ? undefined : events.slice(elected).find((one) => one.kind === 'produced')
  return {
    ...(firstLed?.kind === 'produced' ? { ledFrom: firstLed.height } : {}),
    ...(refusalsIn(events).length > 0 ? { hasOversized: true } : {}),
    ...(hasDaError(events.slice(starts.at(-1) ?? 0)) ? { hasDaError: true } : {}),
    refuses: refusedBlock(events),
    error: error.replaceAll('\n', ': ').slice(0, errorMax),
    produced: lastProduced(events.slice(starts.at(-1) ?? 0)) ?? 0,
    upMs: nowMs - timeAt(starts.at(-1)),
    livesMs: starts.slice(1).map((end, k) => timeAt(end) - timeAt(starts[k])),
    crashes: Math.max(lives.length - 1 - lastGood, error === '' ? 0 : 1),
    endedByGuardAtMs: events.flatMap(({ kind, atMs }) => (kind === 'endedByGuard' ? (atMs ?? []) : [])),
    leadLostAgoMs: [0, ...starts].flatMap((first, k) => {
      const life = events.slice(first, starts[k])
      const lost = life.find(({ kind }) => kind === 'leaderLockLost' || kind === 'shuttingDown')
      const lostMs = lost?.atMs ?? nowMs
      const isPlanned = life.some(
        ({ kind, atMs = nowMs }) => kind === 'handingOver' && lostMs - atMs < handOverMaxMs,
      )
      return lost?.kind === 'leaderLockLost' && !isPlanned ? [nowMs - lostMs] : []
    }),
  }
}

const errorMax = 300
