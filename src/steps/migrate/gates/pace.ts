import { median } from '../../../base/median.ts'
import { timeMsOf } from '../../../chain/blocks.ts'
import { heightOf } from '../../../chain/head.ts'
import { lazyMs } from '../../../chain/lazy.ts'
import { paceFindings, paceInWords, predictPace } from '../../../check/preflight/as-member/pace.ts'
import { isSlower, rateInWords } from '../../../evnode/config/block-pace.ts'
import type { GateEvidence } from '../../../step/facts.ts'
import { refuseBlocked } from '../../../step/finding.ts'
import { orNull } from '../../../step/run-command.ts'
import { fact, type Host } from '../../../step/step.ts'
import type { MigrationContext } from '../facts.ts'

/** For the cutover gate; no row for a chain with time to spare. Throws when the cluster would be too slow. */
export async function predictedPaceRows(context: MigrationContext): Promise<GateEvidence['evidence']> {
  const before = fact(context, 'check').pace
  if (before?.isClose !== true) return []
  const pace = context.dryRun ? before : await predictPace(context, before.blockTimeMs)
  const again = '. A run keeps its runbook, so after an edit: `evha abort`, and begin again'
  refuseBlocked(paceFindings(context.runbook, pace).map((one) => ({ ...one, cure: one.cure + again })))
  return [['blocks', paceInWords(pace)]]
}

const blocksRead = 30

/** For the finish gate. A lazy chain's rate shows only its users. */
export async function measuredPaceRows(
  context: MigrationContext,
  member: Host | undefined,
): Promise<GateEvidence['evidence']> {
  if (member === undefined || context.dryRun || lazyMs(context) > 0) return []
  const first = fact(context, 'soak').firstClusterHeight
  // The first block of a chain has the time of its genesis.
  const [beforeMs, afterMs] = await Promise.all([
    orNull(context, () => usualGapMs(context, member, 2, first - 1)),
    orNull(context, async () => usualGapMs(context, member, first, (await heightOf(context, member)) ?? 0)),
  ])
  if (beforeMs === null || afterMs === null) return [['blocks', 'their rate could not be measured']]
  const slower = isSlower(beforeMs, afterMs) ? ': the cluster is slower than the sequencer was' : ''
  return [['blocks', `${rateInWords(beforeMs)} a second before, ${rateInWords(afterMs)} now${slower}`]]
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
