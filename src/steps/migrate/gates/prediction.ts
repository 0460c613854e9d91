import { median } from '../../../base/median.ts'
import { type WindowPart, windowPartNames } from '../../../base/names.ts'
import { lazyMs } from '../../../chain/lazy.ts'
import { daTrips } from '../../../evnode/da.ts'
import { firstClientBlock, replayBeginsMs } from '../../../evnode/execution.ts'
import { fact } from '../../../step-kit/step.ts'
import type { Opening, PredictedPart, Replay, StopTrial } from '../../../step-kit/window-figures.ts'
import type { LastPass, MigrationContext } from '../facts.ts'

/** The parts of the gap in their order, and their names for the operator. */
export const windowParts = {
  block: 'last block to stop',
  stop: 'stop',
  height: 'lock the store',
  sync: 'sync',
  proof: 'proof',
  warm: 'start the first members',
  decision: 'decision',
  replay: 'replay of missing blocks to the execution clients',
  produce: 'last start to first block',
} as const satisfies Readonly<Record<WindowPart, string>>

/** Measurements made for this gate. */
export interface JustMeasured {
  /** One round over all hosts. */
  readonly roundMs: number
  readonly pass: Pick<LastPass, 'lastPassMs' | 'manifestMs'>
  /** On a chain with execution clients: the blocks that the client farthest behind has to replay. */
  readonly replay?: Replay
  readonly opening?: Opening
  readonly stop?: StopTrial
  /** One answer of the slowest DA node. */
  readonly daAnswerMs?: number
  /** Every member polls DA. */
  readonly pollsDa?: boolean
}

/**
 * Predictions without any measurement. The node takes 0.1 to 1.8 s to stop, and 2.9 to 4.6 s from the last start to the
 * first block at blocks of 1 s; up to two block times are part of that (node.md: Boot times, Stop). The rest is evha's
 * own work.
 */
function usual(
  blockTimeMs: number,
): Readonly<Record<Exclude<WindowPart, 'replay'>, readonly [p50Ms: number, p95Ms: number]>> {
  return {
    block: [120, 120 + blockTimeMs / 2],
    stop: [350, 1_800],
    height: [250, 900],
    sync: [200, 600],
    proof: [100, 300],
    warm: [700, 1_500],
    decision: [250, 700],
    produce: [1_600 + 1.5 * blockTimeMs, 2_600 + 2 * blockTimeMs],
  }
}

/** The window, part by part. The sum is the predicted gap, from the last old block to the first cluster block. */
export function predictWindow(
  context: Pick<MigrationContext, 'facts' | 'seen'>,
  { roundMs, pass, replay, opening, stop, daAnswerMs = 0, pollsDa = false }: JustMeasured,
): readonly PredictedPart[] {
  const smoke = fact(context, 'smoke')
  const defaults = usual(fact(context, 'check').blockTimeMs)
  const startMs = Math.max(...Object.values(smoke.startMs))
  const measured: Partial<Record<WindowPart, number>> = {
    ...stopParts(stop, roundMs),
    // The window asks for the changes in one round, and has about as much to move as the last pass.
    sync: roundMs + movingMs(pass),
    // The digests come with the copy, so only the execution clients may be left to ask.
    proof: roundMs,
    // A start from an interrupted run is not measured again.
    ...(startMs === 0 ? {} : { warm: startMs }),
    // The round itself, the change of the decision file, the permits and the start take about one round each.
    decision: 4 * roundMs,
  }
  const withWaits = (part: PredictedPart) => withDa(withOpening(part, opening), daAnswerMs, pollsDa)
  return windowPartNames.flatMap((name): PredictedPart | readonly PredictedPart[] => {
    if (name === 'replay') return replay === undefined ? [] : replayPart(replay)
    const fresh = measured[name]
    // A lazy chain waits for transactions between two blocks, so its earlier gaps predict nothing.
    const isLazyWait = lazyMs(context) > 0 && (name === 'block' || name === 'produce')
    const seen = isLazyWait
      ? undefined
      : context.seen.find(({ times }) => times.some((one) => one[name] !== undefined))
    // The node's own parts take about the same time on the same hosts; the parts that depend on the data were just
    // measured.
    if (seen !== undefined && (fresh === undefined || !['sync', 'proof'].includes(name))) {
      const part = { name, ...spread(seen.times.flatMap((one) => one[name] ?? [])), source: seen.from }
      // Only a window of this chain had its tables and its DA.
      return seen.from === 'rehearsal' ? withWaits(part) : part
    }
    if (fresh !== undefined)
      return withWaits({ name, p50Ms: fresh, p95Ms: Math.round(fresh * 1.5) + 200, source: 'measured here' })
    const [p50Ms, p95Ms] = defaults[name]
    return withWaits({ name, p50Ms, p95Ms, source: 'default' })
  })
}

/** A node that evha has to kill leaves a store that is opened once more before it is locked. */
function stopParts(stop: StopTrial | undefined, roundMs: number): Partial<Record<WindowPart, number>> {
  if (stop === undefined || 'untried' in stop) return {}
  return { stop: stop.stopMs, ...(stop.closesItself ? {} : { height: stop.openMs + roundMs }) }
}

/** A pass without its list of all files, which the window makes before the stop. */
export const movingMs = ({ lastPassMs, manifestMs }: JustMeasured['pass']) =>
  Math.max(0, lastPassMs - manifestMs)

/** The sequencer closes its store, a copy is opened and closed for its height, and the last member opens its own. */
const openingsIn: Readonly<Partial<Record<WindowPart, number>>> = { stop: 0.5, warm: 1, produce: 0.5 }

function withOpening(part: PredictedPart, opening: Opening | undefined): PredictedPart {
  const ms = (opening?.ms ?? 0) * (openingsIn[part.name] ?? 0)
  return { ...part, p50Ms: part.p50Ms + Math.round(ms), p95Ms: part.p95Ms + Math.round(ms * 1.5) }
}

/** The warm peers connect to DA before they start Raft, and so does the last one (node.md: DA at a start). */
function withDa(part: PredictedPart, answerMs: number, polls: boolean): PredictedPart {
  const { toStart, toLead } = daTrips(polls)
  const daTripsIn: Partial<Record<WindowPart, number>> = { warm: toStart, produce: toLead }
  const ms = answerMs * (daTripsIn[part.name] ?? 0)
  return { ...part, p50Ms: part.p50Ms + ms, p95Ms: part.p95Ms + Math.round(ms * 1.2) }
}

/** The parts if the leader's execution client may still have its first block to do. */
export const withColdClient = (parts: readonly PredictedPart[]): readonly PredictedPart[] =>
  parts.map((part) =>
    part.name === 'produce'
      ? { ...part, p50Ms: part.p50Ms + firstClientBlock.usualMs, p95Ms: part.p95Ms + firstClientBlock.slowMs }
      : part,
  )

export const openingInWords = ({ tables, ms, source }: Opening) =>
  `the node opens and closes ${tables} tables in ${seconds(ms)} (${source}), and does so twice during the downtime`

/**
 * The parts with the replay that is really left instead of the predicted one: the chain is down, so it is known.
 */
export const withReplayLeft = (
  parts: readonly PredictedPart[],
  replay: Replay | undefined,
): readonly PredictedPart[] =>
  replay === undefined
    ? parts
    : parts.map((part) => (part.name === 'replay' ? { ...part, p50Ms: replayMs(replay) } : part))

/** How long the chain waits for its leader's replay. */
export const replayMs = ({ blocks, msPerBlock }: Pick<Replay, 'blocks' | 'msPerBlock'>) =>
  blocks === 0 ? 0 : Math.round(replayBeginsMs + blocks * msPerBlock)

/** An upper limit, because some clients may lack fewer blocks. */
export const replayInWords = (replay: Replay) =>
  replay.blocks === 0
    ? 'nothing'
    : `${replay.blocks} blocks at most, about ${seconds(replayMs(replay))} (${replay.source})`

/** The chain runs on between the inspection and the stop, and its last block may not have reached every client. */
const replayMoreMax = 2
/** The slow pace is at least this many times the usual one. */
const slowerMin = 1.2

function replayPart(replay: Replay): PredictedPart {
  const { blocks, msPerBlock, slowMsPerBlock = msPerBlock, source } = replay
  const slowMs = Math.max(slowMsPerBlock, slowerMin * msPerBlock)
  return {
    name: 'replay',
    p50Ms: replayMs(replay),
    p95Ms: Math.round(replayBeginsMs + (blocks + replayMoreMax) * slowMs),
    source,
  }
}

/**
 * The median, and a cautious p95 from few samples: at least the worst one, and at least one and a half times the
 * median.
 */
function spread(samples: readonly number[]): { p50Ms: number; p95Ms: number } {
  const p50Ms = median(samples)
  return { p50Ms, p95Ms: Math.round(Math.max(p50Ms * 1.5, ...samples)) + 100 }
}

export const sumP50 = (parts: readonly PredictedPart[]) => parts.reduce((sum, part) => sum + part.p50Ms, 0)

/** The parts are late independently of each other, so their delays add up by squares. */
export function sumP95(parts: readonly PredictedPart[]): number {
  const late = parts.reduce((sum, { p50Ms, p95Ms }) => sum + (p95Ms - p50Ms) ** 2, 0)
  return Math.round(sumP50(parts) + Math.sqrt(late))
}

export const seconds = (ms: number) => `${(ms / 1000).toFixed(1)} s`
