import { WhyNot } from '../../base/why-not.ts'
import { heightOf } from '../../chain/head.ts'
import { daUnseen, firstThatAnswers, readBack } from '../../cluster/single/ask-da.ts'
import type { Signed } from '../../cluster/single/ranking.ts'
import type { Unseen } from '../../cluster/single/unseen.ts'
import { fullNodeOf } from '../../evm/warm-up/place.ts'
import type { HeaderBlob } from '../../evnode/da-blob.ts'
import { guardStatusOn } from '../../host/guard/guard-status.ts'
import { orNull } from '../../step-kit/run-command.ts'
import type { Host } from '../../step-kit/step.ts'
import type { Survey } from './facts.ts'
import { type RecoverContext, storesIn } from './survey.ts'
import { withWarmUp } from './warm-ups.ts'

/** What the world outside the cluster knows of the chain. */
export interface Published {
  readonly signed: readonly Signed[]
  /** The highest block on DA; 0 when DA does not say. */
  readonly onDa: number
  /** The hashes of DA's newest blocks by height; a height that was signed twice may have two. */
  readonly hashesOnDa: ReadonlyMap<number, ReadonlySet<string>>
  /** The full nodes that answer. */
  readonly fullNodes: readonly { readonly host: Host; readonly by: string; readonly height: number }[]
  readonly unseen: readonly Unseen[]
  /** A full node is known that evha cannot ask over SSH; only a node can learn its head. */
  readonly hasUnasked: boolean
}

export async function readPublished(context: RecoverContext, seen: Survey): Promise<Published> {
  const { traffic, p2p } = context.runbook
  const fullNodes = [
    ...context.others.filter(({ spec }) => traffic.fullNodes.includes(spec.name)),
    ...(await withWarmUp(context, storesIn(context, seen))).map(fullNodeOf),
  ]
  const hashesOnDa = new Map<number, Set<string>>()
  const note = (height: number, hash: string) => {
    if (hash !== '') hashesOnDa.set(height, (hashesOnDa.get(height) ?? new Set<string>()).add(hash))
  }
  const [da, ...heads] = await Promise.all([
    highestOnDa(context, seen, ({ header, hash }) => {
      note(header.height, hash)
      note(header.height - 1, header.lastHeaderHash)
    }),
    ...fullNodes.map(async (host) => ({
      host,
      by: `the full node ${host.spec.name}`,
      height: (await orNull(context, () => heightOf(context, host))) ?? 0,
    })),
  ])
  const answered = heads.filter(({ height }) => height > 0)
  const before = await Promise.all(storesIn(context, seen).map((host) => beforeRestore(context, host)))
  return {
    signed: [...(typeof da === 'number' ? [{ by: 'DA', height: da }] : []), ...answered, ...before.flat()],
    onDa: typeof da === 'number' ? da : 0,
    hashesOnDa,
    fullNodes: answered,
    unseen: typeof da === 'number' ? [] : [da],
    hasUnasked: p2p.fullNodes.length > 0 || answered.length < heads.length,
  }
}

/** The guard of a restored home remembers blocks that may not have reached DA. */
async function beforeRestore(context: RecoverContext, host: Host): Promise<Signed[]> {
  const { absent, highest } = await guardStatusOn(context, host)
  return absent === 'gone-back' ? [{ by: `the guard of ${host.spec.name}`, height: highest }] : []
}

async function highestOnDa(
  context: RecoverContext,
  seen: Survey,
  each: (header: HeaderBlob) => void,
): Promise<number | Unseen> {
  const da = await firstThatAnswers(context, storesIn(context, seen))
  const read = da instanceof WhyNot ? da : await readBack(context, da, 1, each)
  if (read instanceof WhyNot) return daUnseen(read.why)
  return read.highest > 0 ? read.highest : daUnseen('evha finds no header of this chain there')
}
