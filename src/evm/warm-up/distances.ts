import { heightOf } from '../../chain/head.ts'
import type { StepContext } from '../../step-kit/step.ts'
import type { Replay } from '../../step-kit/window-figures.ts'
import { replayPace } from '../client-behind.ts'
import { clientHeadOf } from '../client-head.ts'
import { fullNodeOf } from './place.ts'
import { behind, type Distance } from './progress.ts'

/**
 * The distance of every peer's full node and client, by node name; empty when the sequencer does not report its head.
 */
export async function distances(context: StepContext): Promise<Readonly<Record<string, Distance>>> {
  const seen = await Promise.all(
    context.peers.map(async (peer) => {
      const [node, client] = await Promise.all([
        heightOf(context, fullNodeOf(peer)),
        clientHeadOf(context, peer),
      ])
      return { name: peer.spec.name, node, client }
    }),
  )
  // Asked last, so that a new block can only make them seem farther behind.
  const head = await heightOf(context, context.source)
  if (head === null) return {}
  const atMs = context.now()
  return Object.fromEntries(seen.map(({ name, node, client }) => [name, { atMs, head, node, client }]))
}

/** The blocks that the client farthest behind would have to replay if the chain stopped now. */
export function replayLeft(
  context: Pick<StepContext, 'facts' | 'seen'>,
  all: Readonly<Record<string, Distance>>,
): Replay {
  // The full node's head does not matter here, because the member has the whole store.
  const lacks = Object.values(all).map(({ head, client }) => head - (client ?? 0))
  return { blocks: Math.max(0, ...lacks), ...replayPace(context) }
}

export function distancesInWords(all: Readonly<Record<string, Distance>>): string {
  const names = Object.entries(all)
  const far = names.filter(([, distance]) => behind(distance) > 0)
  return [
    `${names.length - far.length} of ${names.length} are at the head`,
    ...far.map(([name, distance]) => `${name} ${behind(distance)} behind`),
  ].join('; ')
}
