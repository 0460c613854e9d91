import { daUnseen, firstThatAnswers, wordsOf } from '../shared/alone/ask-da.ts'
import type { Signed } from '../shared/alone/ranking.ts'
import type { Unseen } from '../shared/alone/unseen.ts'
import { signedHeaders } from '../shared/chain/da.ts'
import { heightOf } from '../shared/chain/head.ts'
import { orNull } from '../shared/run-command.ts'
import type { Survey } from './facts.ts'
import { type RecoverContext, storesIn } from './survey.ts'

/** DA is read back from its head in pieces of so many heights. */
const piece = 64
/** A week of DA blocks of six seconds. */
const heightsMax = 100_000

/** What the world outside the cluster knows of the chain. */
export interface Published {
  readonly signed: readonly Signed[]
  readonly unseen: readonly Unseen[]
  /** A full node is known that evha cannot ask over SSH; only a node can learn its head. */
  readonly hasUnasked: boolean
}

export async function readPublished(context: RecoverContext, seen: Survey): Promise<Published> {
  const { traffic, p2p } = context.runbook
  const fullNodes = context.others.filter(({ spec }) => traffic.fullNodes.includes(spec.name))
  const [da, ...heads] = await Promise.all([
    highestOnDa(context, seen),
    ...fullNodes.map(async (host) => ({
      by: `the full node ${host.spec.name}`,
      height: (await orNull(context, () => heightOf(context, host))) ?? 0,
    })),
  ])
  const answered = heads.filter(({ height }) => height > 0)
  return {
    signed: [...(typeof da === 'number' ? [{ by: 'DA', height: da }] : []), ...answered],
    unseen: typeof da === 'number' ? [] : [da],
    hasUnasked: p2p.fullNodes.length > 0 || answered.length < heads.length,
  }
}

/** A new leader may submit older headers again, so the piece before the newest header is read too. */
async function highestOnDa(context: RecoverContext, seen: Survey): Promise<number | Unseen> {
  const da = await firstThatAnswers(context, storesIn(context, seen))
  if (typeof da === 'string') return daUnseen(da)
  const head = await da.localHead()
  if (head.kind !== 'ok') return daUnseen(`it does not report its height (${wordsOf(head)})`)
  let highest = 0
  for (let last = head.value; last > 0 && head.value - last < heightsMax; last -= piece) {
    const wasFound = highest > 0
    for await (const [, headers] of signedHeaders(context, da, Math.max(1, last - piece + 1), last)) {
      // DA may have pruned the older piece.
      if (headers.kind !== 'ok')
        return wasFound ? highest : daUnseen(`it does not return its blobs (${wordsOf(headers)})`)
      highest = Math.max(highest, ...headers.value.map(({ header }) => header.height))
    }
    if (wasFound) break
    context.passing(`reading DA back from its head: ${head.value - last + piece} heights so far`)
  }
  return highest > 0 ? highest : daUnseen('evha finds no header of this chain there')
}
