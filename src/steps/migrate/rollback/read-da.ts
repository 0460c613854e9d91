import type { DaClient } from '../../../evnode/da.ts'
import { daUnseen, firstThatAnswers, wordsOf } from '../../shared/alone/ask-da.ts'
import { orSilent, type Unseen } from '../../shared/alone/unseen.ts'
import { readBlock } from '../../shared/chain/blocks.ts'
import { signedHeaders } from '../../shared/chain/da.ts'
import type { Facts } from '../../shared/facts.ts'
import { fact, type StepContext } from '../../shared/step.ts'

/** How far DA was read, and the highest block of the chain there. */
export type DaRead = NonNullable<Facts['weighRollback']['da']>

/** How long to wait for a restarting DA node. */
const restartsMs = 15_000
const askAgainMs = 1_000
/** Every so many heights a progress line tells how many are left. */
const tellsEach = 100
/**
 * The most heights to read back from DA's head: a week of blocks of six seconds. A block that no store has was signed a
 * moment before the stop, and reached DA then or never.
 */
const heightsMax = 100_000

/**
 * Reads DA up to its head, from its height at the opening of the window or from the last reading. It is asked through
 * each host in turn. An `Unseen` names the missing part.
 */
export async function readDa(
  context: StepContext,
  before: DaRead | null,
  patienceMs = restartsMs,
): Promise<DaRead | Unseen> {
  const first = before === null ? await firstHeight(context) : before.upTo + 1
  if (first === null)
    return daUnseen('evha did not see the position of this chain on DA when the window opened')
  let read: DaRead = before ?? { from: first, upTo: first - 1, highest: 0 }
  let deadlineMs = context.now() + patienceMs
  const note = (further: DaRead) => {
    read = further
    deadlineMs = context.now() + patienceMs
  }
  for (;;) {
    const da = await firstThatAnswers(context, [context.source, ...context.peers])
    const why = typeof da === 'string' ? da : await readToHead(context, da, read, note)
    if (why === null) return read
    if (context.now() >= deadlineMs) return daUnseen(why)
    await context.sleep(askAgainMs)
  }
}

/** DA's height before the cluster could submit; null when nobody saw it. */
async function firstHeight(context: StepContext): Promise<number | null> {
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

/** null after reading up to DA's head, otherwise why it did not get there. */
async function readToHead(
  context: StepContext,
  da: DaClient,
  before: DaRead,
  note: (further: DaRead) => void,
): Promise<string | null> {
  const head = await da.localHead()
  if (head.kind !== 'ok') return `it does not report its height (${wordsOf(head)})`
  if (head.value < before.upTo) return `its height is ${head.value}, lower than ${before.upTo} before`
  const next = before.upTo + 1
  const first = Math.max(next, head.value - heightsMax)
  const from = first === next ? before.from : first
  let { highest } = before
  for await (const [upTo, headers] of signedHeaders(context, da, first, head.value)) {
    if (headers.kind !== 'ok') return `it does not return its blobs (${wordsOf(headers)})`
    highest = Math.max(highest, ...headers.value.map(({ header }) => header.height))
    note({ from, upTo, highest })
    const left = head.value - upTo
    if (left > 0 && left % tellsEach === 0) context.passing(`reading DA: ${left} heights are left`)
  }
  return null
}
