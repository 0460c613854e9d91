import { advice, cited } from '../../../base/advice.ts'
import { median } from '../../../base/median.ts'
import { timeMsOf } from '../../../chain/blocks.ts'
import { heightOf } from '../../../chain/head.ts'
import { lazyMs } from '../../../chain/lazy.ts'
import { paceFindings, paceInWords, predictPace } from '../../../check/preflight/as-member/pace.ts'
import { ratesInWords } from '../../../evnode/config/block-pace.ts'
import type { GateEvidence } from '../../../step-kit/facts.ts'
import { refuseBlocked } from '../../../step-kit/finding.ts'
import { orNull } from '../../../step-kit/run-command.ts'
import { fact, type Host } from '../../../step-kit/step.ts'
import type { MigrationContext, MigrationFacts } from '../facts.ts'

/** For the cutover gate; no row for a chain with time to spare. Throws when the cluster would be too slow. */
export async function predictedPaceRows(context: MigrationContext): Promise<GateEvidence['evidence']> {
  const before = fact(context, 'check').pace
  const measuredMs = context.seen.find(
    ({ from, blockEveryMs }) => from !== 'rehearsal' && blockEveryMs !== undefined,
  )?.blockEveryMs
  if (before === undefined || (!before.isClose && measuredMs === undefined)) return []
  const pace = before.isClose ? await predictPace(context, before.blockTimeMs) : before
  const again = advice`. A run keeps its runbook, so after an edit: ${cited('abort')}, and begin again`
  refuseBlocked(
    paceFindings(context.runbook, pace).map((one) => ({ ...one, cure: advice`${one.cure}${again}` })),
  )
  const earlier = measuredMs === undefined ? {} : { everyMs: measuredMs, seen: 'measured in an earlier run' }
  return [['blocks', paceInWords({ ...pace, ...earlier })]]
}

const blocksRead = 30

/** For the finish gate. A lazy chain's rate shows only its users. */
export async function measuredPace(
  context: MigrationContext,
  member: Host | undefined,
): Promise<Pick<MigrationFacts['weighFinish'], 'evidence' | 'pace'>> {
  if (member === undefined || lazyMs(context) > 0) return { evidence: [] }
  const first = fact(context, 'soak').firstClusterHeight
  // The first block of a chain has the time of its genesis.
  const [beforeMs, afterMs] = await Promise.all([
    orNull(context, () => usualGapMs(context, member, 2, first - 1)),
    orNull(context, async () => usualGapMs(context, member, first, (await heightOf(context, member)) ?? 0)),
  ])
  if (beforeMs === null || afterMs === null)
    return { evidence: [['blocks', 'their rate could not be measured']] }
  const pace = { beforeMs, afterMs }
  return { pace, evidence: [['blocks', ratesInWords(pace)]] }
}

async function usualGapMs(
  context: MigrationContext,
  member: Host,
  lowest: number,
  to: number,
): Promise<number | null> {
  const heights = Array.from({ length: Math.min(blocksRead, to - lowest + 1) }, (_, k) => to - k)
  const times = (await context.rpc(member).blocks(heights)).map((one) =>
    one.kind === 'ok' ? timeMsOf(one.value) : Number.NaN,
  )
  const gaps = times
    .slice(1)
    .map((ms, k) => (times[k] ?? Number.NaN) - ms)
    .filter((ms) => ms > 0)
  return gaps.length === 0 ? null : median(gaps)
}
