import { advice, cited } from '../../base/advice.ts'
import { changes, reads, script } from '../../base/command.ts'
import { heightOf } from '../../chain/head.ts'
import { runOk, stuck } from '../../step-kit/run-command.ts'
import type { ClientContext, Host } from '../../step-kit/step.ts'
import { clientHeadOf } from '../client-head.ts'
import { findClientPlace } from '../client-service.ts'
import { findDonor, isPruned, noDonorCure, noDonorInWords, wantsCopy } from './donor.ts'
import { type CopyPeer, chosenPath, copyPeers } from './place.ts'
import { inspectRest, whyNotCopied } from './rest.ts'

/** The peers that get a copy by the runbook, or by an earlier choice of this run. */
export async function chosenPeers(context: ClientContext): Promise<readonly CopyPeer[]> {
  const named = copyPeers(context)
  if (named.length > 0 || context.facts.check?.execution === undefined) return named
  const noted = context.peers.map(async (peer) => {
    const read = script('if [ -e "$1" ]; then cat "$1"; fi', chosenPath(context, peer.spec))
    const [unit = '', dataDir] = (
      await runOk(context, peer, reads("see whether its client gets a donor's data", read))
    ).split('\n')
    return dataDir === undefined ? [] : { peer, client: { unit, dataDir } }
  })
  return (await Promise.all(noted)).flat()
}

/** The same with those that would follow for long, or cannot, if there is a donor. */
export async function choosePeers(
  context: ClientContext,
  members: readonly Host[],
): Promise<readonly CopyPeer[]> {
  const flags = context.facts.check?.execution
  const peers = [...(await chosenPeers(context))]
  if (flags === undefined || (await hasSnapshot(context))) return peers
  const head = (await heightOf(context, context.source)) ?? 0
  for (const peer of context.peers.filter((host) => !peers.some((one) => one.peer === host))) {
    const own = await clientHeadOf(context, peer)
    const height = own ?? 0
    if (!(await wantsCopy(context, peer, height, head))) continue
    const search = await findDonor(context, { taker: peer, members }, flags)
    if (search.donor === null) {
      const why = `${peer.spec.name}: ${noDonorInWords(search)}`
      if (own !== null && (await isPruned(context, context.source, height, head - 1)))
        throw stuck(
          `${why}. It cannot follow the chain either, because block ${height + 1} is pruned`,
          advice`${cited('abort')}; then ${noDonorCure}`,
        )
      if (search.refused.length > 0) context.tell(`${why}. So its client follows the chain`)
      continue
    }
    const client = await findClientPlace(context, peer, context.source, flags)
    if (client === null) continue
    const note = script(
      '. atomic-write.sh\nmkdir -p "${1%/*}"\nwrite_atomic "$1" "$2"',
      chosenPath(context, peer.spec),
      `${client.unit}\n${client.dataDir}`,
    )
    await runOk(context, peer, changes("note that its client gets a donor's data", note))
    peers.push({ peer, client })
  }
  return peers
}

/** The snapshot of the migration may be gone long since. */
export async function hasSnapshot(context: ClientContext): Promise<boolean> {
  const from = context.source.spec.execution?.copyFrom ?? ''
  return (
    copyPeers(context).length > 0 &&
    whyNotCopied(from, await inspectRest(context, context.source, from)) === null
  )
}
