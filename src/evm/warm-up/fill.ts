import { withDirectCopy } from '../../host/copy/direct-ways.ts'
import { PassProgress } from '../../host/copy/pass-progress.ts'
import { snapshotPass } from '../../host/copy/snapshot-pass.ts'
import { passTimeoutMs } from '../../host/copy/store-list.ts'
import { dataBytesOf } from '../../host/data-bytes.ts'
import { storeTree, type Tree } from '../../host/files/tree.ts'
import { dropSnapshot, snapshotTree } from '../../host/listing/snapshot.ts'
import { serviceUser } from '../../host/service-user.ts'
import { onEach, runOk } from '../../step-kit/run-command.ts'
import { type ClientContext, fact, type Host } from '../../step-kit/step.ts'
import { clientHeadOf } from '../client-head.ts'
import { inspectStore, installFromSeed, markStoreComplete } from './commands.ts'
import { stopFullNode } from './end.ts'
import { fullNodeOf } from './place.ts'

/**
 * Peers whose full node has no complete store although their client has blocks. On an empty store the node would begin
 * with block 0, and ev-reth does not go back that far (node.md: ev-reth).
 */
export async function withoutStore(context: ClientContext): Promise<readonly Host[]> {
  if (context.dryRun) return []
  const lacks = await onEach(context.peers, async (peer) => {
    const [said, head] = await Promise.all([
      runOk(context, peer, inspectStore(peer.spec)),
      clientHeadOf(context, peer),
    ])
    return said === 'half' || (said === 'none' && (head ?? 0) > 0)
  })
  return context.peers.filter(({ spec }) => lacks[spec.name])
}

/**
 * Gives the full nodes of these peers the live sequencer's store as of one moment: first the seed beside them, then the
 * differences from a snapshot. The seed alone would not open, because the node wrote while it was copied. Each full
 * node is ended before.
 */
export async function fillStores(context: ClientContext, peers: readonly Host[]): Promise<void> {
  if (peers.length === 0) return
  const { source } = context
  context.tell(
    `${peers.map(({ spec }) => spec.name).join(', ')}: the execution client has blocks already, so its full node begins with a copy of the data of ${source.spec.name}`,
  )
  await onEach(peers, (peer) => stopFullNode(context, peer))
  await installSeeds(context, peers)
  const copy = { ...context, from: source, to: peers }
  const tree = {
    on: (host: Host) => (host === source ? snapshotTree(host.spec) : fullNodeTree(host)),
    owner: (host: Host) => serviceUser(context, host.spec),
    bytes: fact(context, 'check').dataBytes,
  }
  await withDirectCopy(copy, passTimeoutMs(copy, { source: 'resting', tree }), async (ways) => {
    try {
      await snapshotPass(copy, { tree, ways })
    } finally {
      await dropHalfFilled(context)
    }
  })
  await onEach(peers, (peer) => runOk(context, peer, markStoreComplete(peer.spec)))
}

const pollEveryMs = 1_000

/** Copies the seeds on their own hosts, which takes an hour where there are hundreds of gigabytes, and tells how far that is. */
export async function installSeeds(context: ClientContext, peers: readonly Host[]): Promise<void> {
  const { dataBytes } = fact(context, 'check')
  const progress = new PassProgress(
    context,
    'copying the data once more on each peer, for its full node',
    peers.map(() => dataBytes),
  )
  let isInstalled = context.dryRun
  const installed = onEach(peers, (peer) =>
    runOk(context, peer, installFromSeed(peer.spec, serviceUser(context, peer.spec))),
  ).finally(() => {
    isInstalled = true
  })
  const watched = (async () => {
    while (!isInstalled) {
      await context.sleep(pollEveryMs)
      if (isInstalled) return
      const bytes = await onEach(peers, (peer) => dataBytesOf(context, fullNodeOf(peer)))
      for (const [k, { spec }] of peers.entries()) progress.moved(k, bytes[spec.name] ?? 0)
    }
    // The copy matters, not how far it is.
  })().catch(() => undefined)
  await Promise.all([installed, watched])
}

/** Removes what an interrupted fill left on the source; safe when there is nothing. */
export const dropHalfFilled = (context: ClientContext) =>
  runOk(context, context.source, dropSnapshot(context.source.spec))

/** With its own file of digests, because the window needs the seed's. */
const fullNodeTree = (peer: Host): Tree => ({
  ...storeTree(fullNodeOf(peer).spec),
  what: 'the store of the full node',
  marks: 'marks-warm-up',
})
