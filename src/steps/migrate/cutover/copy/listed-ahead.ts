import { readAndNoteDigests } from '../../../../host/copy/store-digests.ts'
import { digestCacheOf, listStores, type StoreOptions } from '../../../../host/copy/store-list.ts'
import { storeTree } from '../../../../host/files/tree.ts'
import { listChanges } from '../../../../host/listing/list-changes.ts'
import type { ListedAhead, Stores } from '../../../../host/listing/listed-stores.ts'
import {
  type Changes,
  type Manifest,
  type ManifestEntry,
  readChanges,
  unread,
  unreadIn,
} from '../../../../host/listing/manifest.ts'
import { onEach, runOk } from '../../../../step-kit/run-command.ts'
import { fact, type Host, toPeers } from '../../../../step-kit/step.ts'
import type { MigrationContext } from '../../facts.ts'
import { openIn, storesOf, withChanges } from './stores.ts'

/** Up to this much evha copies at once; for more it first asks by digest whether the peer has it. */
const perhapsEqualBytesMax = 1024 * 1024

/** A host compares the times of this many files in about the time of a round trip. */
const shortWalkFilesMax = 2_000

/** All stores, by their names and known digests alone. */
export async function listAll(context: MigrationContext, source: StoreOptions['source']): Promise<Stores> {
  const { invocation } = fact(context, 'fence')
  return storesOf(context.source, await listStores(toPeers(context), context.nodes, { source, invocation }))
}

/** How the window treats the stopped sequencer's store. */
export const stoppedStoreOptions = (context: MigrationContext): StoreOptions => ({
  source: 'still',
  invocation: fact(context, 'fence').invocation,
})

/** What has changed on the source since, now that its store is locked. Never rejects; null if it is not known. */
export async function listAhead(context: MigrationContext, before: Stores): Promise<ListedAhead | null> {
  // If this list fails, the pass makes a whole one, which throws.
  const changes = await allChanges(context, context.source, before).catch(() => null)
  return changes === null ? null : withDigests(context, before, changes)
}

/**
 * The same with the changes of the peers, if their walk is long: it then runs beside the source's, and not after it.
 * A short walk is part of the command that writes, which saves a round trip.
 */
export async function withPeersListed(
  context: MigrationContext,
  before: Stores,
  ahead: Promise<ListedAhead | null>,
): Promise<ListedAhead | null> {
  const peers = before.otherFiles > shortWalkFilesMax ? context.peers : []
  const [listed, changes] = await Promise.all([
    ahead,
    onEach(peers, (peer) => allChanges(context, peer, before)),
  ])
  if (listed === null) return null
  const stores = Object.entries(changes).reduce((all, one) => withChanges(all, ...one), listed.stores)
  return { ...listed, stores }
}

async function allChanges(context: MigrationContext, host: Host, { before }: Stores): Promise<Changes> {
  const since = before[host.spec.name]?.id ?? ''
  const list = listChanges(
    storeTree(host.spec),
    digestCacheOf(context, host, stoppedStoreOptions(context)),
    since,
  )
  return readChanges(await runOk(context, host, list))
}

/** If only little has no digest, evha copies it without waiting, and compares all digests with those of the copies afterwards. */
async function withDigests(
  context: MigrationContext,
  before: Stores,
  changes: Changes,
): Promise<ListedAhead> {
  const { source, peers } = context
  const { name } = source.spec
  const stores = withChanges(before, name, changes)
  const manifest = openIn(stores, name)
  const paths = unreadIn(manifest)
  const read = readAndNoteDigests(toPeers(context), source, stoppedStoreOptions(context), {
    manifest,
    paths,
  }).catch(() => null)
  const there = peers.map(({ spec }) => openIn(stores, spec.name))
  if (perhapsEqualBytes(manifest, there) <= perhapsEqualBytesMax) return { stores, read }
  const known = await read
  return { stores: known === null ? stores : withChanges(stores, name, known), read }
}

/** Files without a digest that a peer has in the same size: they may have changed in place, or not at all. */
export function perhapsEqualBytes(named: Manifest, peers: readonly Manifest[]): number {
  const isPerhaps = ([path, { digest, size }]: [string, ManifestEntry]) =>
    digest === unread && peers.some((peer) => peer.get(path)?.size === size)
  return [...named].filter(isPerhaps).reduce((sum, [, { dataBytes }]) => sum + dataBytes, 0)
}
