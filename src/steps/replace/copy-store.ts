import { copyRunning, goodFollower } from '../../cluster/copy-running.ts'
import { clusterOf } from '../../cluster/found.ts'
import { clientCopy } from '../../evm/client-copy/copy.ts'
import { warmUp } from '../../evm/warm-up/warm-up.ts'
import { done, fact, notYet, type Step } from '../../step-kit/step.ts'
import type { ReplaceFacts } from './facts.ts'
import { warmUpScene } from './new-clients.ts'
import { hostsThat } from './switch/sides.ts'

/** Most of the data is copied while the chain has all its members; newer blocks follow when the new ones join. */
export const copyStore: Step<'copyStore', ReplaceFacts> = {
  name: 'copyStore',
  plan: (context) => {
    const scene = context.facts.check === undefined ? null : warmUpScene(context)
    return [
      'copy the store of a follower to the new nodes, from a snapshot that is taken while it runs',
      ...(scene === null ? [] : [...clientCopy.plan(scene), ...warmUp.plan(scene)]),
    ]
  },
  apply: async (context) => {
    const coming = hostsThat(context, 'comes')
    if (coming.length === 0) return { bytes: 0 }
    const scene = warmUpScene(context)
    if (scene !== null) {
      await clientCopy.begin(
        scene,
        clusterOf({ ...context, nodes: hostsThat(context, 'stays') }, fact(context, 'check')).members,
      )
      // The clients follow while the store is copied, because on a long chain they need far longer.
      await warmUp.begin(scene)
    }
    const good = await goodFollower(context, hostsThat(context, 'stays'))
    const bytes = await copyRunning(context, good, coming)
    if (scene !== null) await warmUp.follow(scene)
    return { bytes }
  },
  verify: (_context, measured) =>
    Promise.resolve(
      measured?.bytes === undefined ? notYet('the copy did not finish') : done({ bytes: measured.bytes }),
    ),
  keepsJournal: 'first',
}
