import { WhyNot } from '../../../base/why-not.ts'
import { readBlock } from '../../../chain/blocks.ts'
import { type AnsweringDa, daUnseen, firstThatAnswers, readBack } from '../../../cluster/single/ask-da.ts'
import { orSilent, type Unseen } from '../../../cluster/single/unseen.ts'
import { fact } from '../../../step-kit/step.ts'
import type { MigrationContext, MigrationFacts } from '../facts.ts'

/** How far DA was read, and the highest block of the chain there. */
export type DaRead = NonNullable<MigrationFacts['weighRollback']['da']>

/** How long to wait for a restarting DA node. */
const restartsMs = 15_000
const askAgainMs = 1_000
/** The DA nodes of two hosts may be so many heights apart. */
const headsApart = 1

/**
 * Reads DA back from its head, at most to its height at the opening of the window or to the last reading. It is asked through
 * each host in turn. An `Unseen` names the missing part.
 */
export async function readDa(
  context: MigrationContext,
  before: DaRead | null,
  patienceMs = restartsMs,
): Promise<DaRead | Unseen> {
  const first = before === null ? await firstHeight(context) : before.upTo + 1
  if (first === null)
    return daUnseen('evha did not see the position of this chain on DA when the cutover began')
  const known = before ?? { from: first, upTo: first - 1, highest: 0 }
  const deadlineMs = context.now() + patienceMs
  for (;;) {
    const da = await firstThatAnswers(context, [context.source, ...context.peers])
    const read = da instanceof WhyNot ? da : await readToHead(context, da, known)
    if (!(read instanceof WhyNot)) return read
    if (context.now() >= deadlineMs) return daUnseen(read.why)
    await context.sleep(askAgainMs)
  }
}

/** DA's height before the cluster could submit; null when nobody saw it. */
async function firstHeight(context: MigrationContext): Promise<number | null> {
  const { daHeight } = fact(context, 'arm')
  if (daHeight !== null) return daHeight
  const last = context.facts.stopSource?.height
  if (last === undefined) return null
  for (const host of context.nodes) {
    const block = await orSilent(() => readBlock(context, host, last))
    if (block !== null && block.headerDaHeight > 0) return block.headerDaHeight
  }
  return null
}

async function readToHead(
  context: MigrationContext,
  da: AnsweringDa,
  before: DaRead,
): Promise<DaRead | WhyNot> {
  if (da.head < before.upTo - headsApart)
    return new WhyNot(`its height is ${da.head}, lower than ${before.upTo} before`)
  const read = await readBack(context, da, before.upTo + 1)
  if (read instanceof WhyNot) return read
  return {
    from: read.from <= before.upTo + 1 ? before.from : read.from,
    upTo: Math.max(before.upTo, da.head),
    highest: Math.max(before.highest, read.highest),
  }
}
