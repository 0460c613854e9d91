import { changes, reads, script } from '../../base/command.ts'
import { heightOf } from '../../chain/head.ts'
import { runOk } from '../../step/run-command.ts'
import type { ClientContext, Host } from '../../step/step.ts'
import { clientHeadOf } from '../client-head.ts'
import { findClientPlace } from '../client-service.ts'
import { type Donor, findDonor, wantsCopy } from './donor.ts'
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
): Promise<{ readonly peers: readonly CopyPeer[]; readonly donor: Donor | null }> {
  const flags = context.facts.check?.execution
  const peers = [...(await chosenPeers(context))]
  const from = context.source.spec.execution?.copyFrom ?? ''
  // The snapshot of the migration may be gone long since.
  const hasSnapshot =
    copyPeers(context).length > 0 &&
    whyNotCopied(from, await inspectRest(context, context.source, from)) === ''
  const donor = flags === undefined || hasSnapshot ? null : await findDonor(context, members, flags)
  if (flags === undefined || donor === null) return { peers, donor }
  const head = (await heightOf(context, context.source)) ?? 0
  for (const peer of context.peers.filter((host) => !peers.some((one) => one.peer === host))) {
    if (!(await wantsCopy(context, peer, (await clientHeadOf(context, peer)) ?? 0, head))) continue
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
  return { peers, donor }
}
