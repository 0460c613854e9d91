import { EvhaError } from '../../../base/errors.ts'
import type { DaClient } from '../../../evnode/da.ts'
import type { Answer } from '../../../evnode/rpc/rpc.ts'
import { readBlock } from '../../shared/chain/blocks.ts'
import { daOf, signedHeaders } from '../../shared/chain/da.ts'
import type { Facts } from '../../shared/facts.ts'
import { fact, type StepContext } from '../../shared/step.ts'
import { orSilent, type Unseen } from './unseen.ts'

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
    const da = await firstThatAnswers(context)
    const why = typeof da === 'string' ? da : await readToHead(context, da, read, note)
    if (why === null) return read
    if (context.now() >= deadlineMs) return daUnseen(why)
    await context.sleep(askAgainMs)
  }
}

const daUnseen = (why: string): Unseen => ({
  what: `DA may hold a higher block than the stores: ${why}`,
  cure: 'check that DA runs, that the hosts reach it, and that it accepts the token in their evnode.yaml',
})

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

/** DA through the source, or through the first other host that gets an answer; otherwise the reason. */
async function firstThatAnswers(context: StepContext): Promise<DaClient | string> {
  const asked = await Promise.all(
    [context.source, ...context.peers].map(async (host) => {
      try {
        const da = await daOf(context, host)
        const head = await da.localHead()
        return head.kind === 'ok' ? da : `it does not report its height (${wordsOf(head)})`
      } catch (thrown) {
        if (!(thrown instanceof EvhaError) || context.signal.aborted) throw thrown
        return null
      }
    }),
  )
  const words = asked.find((one) => typeof one === 'string') ?? 'no host answers to ask it'
  return asked.find((one) => one !== null && typeof one !== 'string') ?? words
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

/** Why there was no answer, in the same words each time. */
function wordsOf(answer: Exclude<Answer<unknown>, { readonly kind: 'ok' }>): string {
  if (answer.kind === 'timeout') return 'no answer in time'
  if (answer.kind === 'closed') return 'nobody listens'
  if (answer.kind !== 'refused') return 'its answer cannot be read'
  return answer.status === 401 || answer.status === 403
    ? 'it refuses the token'
    : `it refuses: ${answer.message}`
}
