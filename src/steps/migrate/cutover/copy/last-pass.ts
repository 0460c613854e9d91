import { PassProgress } from '../../../../host/copy/pass-progress.ts'
import { digestCacheOf } from '../../../../host/copy/store-list.ts'
import { wanted } from '../../../../host/copy/store-pass.ts'
import { type Changed, copyFiles, dropTooMany, streamsOf } from '../../../../host/copy/store-stream.ts'
import type { ListedAhead, Stores } from '../../../../host/listing/listed-stores.ts'
import { readChanges } from '../../../../host/listing/manifest.ts'
import { standInCommand } from '../../../../host/transfer/store.ts'
import { toPeers } from '../../../../step-kit/step.ts'
import type { MigrationContext } from '../../facts.ts'
import { listAll, stoppedStoreOptions } from './listed-ahead.ts'
import { openIn, withChanges } from './stores.ts'

/** What the window's pass moved. */
export interface LastCopy {
  readonly bytes: number
  readonly files: number
  /** As the pass left them, by what each peer listed at the end. */
  readonly stores: Stores
}

/** The command that writes removes a few files too, which saves the window a round trip. */
const removesInCopy = ({ change }: Changed) => change.toCopy.length > 0 && standInCommand(change.toRemove)

/** The pass while the chain is down. */
export async function lastPass(context: MigrationContext, ahead: ListedAhead | null): Promise<LastCopy> {
  const copying = copyChanges(context, ahead?.stores ?? null)
  // A failed copy throws below, after the digests that began beside it have ended.
  const [read = null] = await Promise.all([ahead?.read, copying.catch(() => null)])
  const copy = await copying
  // Files that were copied before their digest was known are proved like all others.
  return read === null ? copy : { ...copy, stores: withChanges(copy.stores, context.source.spec.name, read) }
}

/** All peers get the changes at once; each reads them and lists what has changed in its store. */
async function copyChanges(context: MigrationContext, ahead: Stores | null): Promise<LastCopy> {
  const { source, nodes } = context
  const options = stoppedStoreOptions(context)
  const stores = ahead ?? (await listAll(context, 'still'))
  const manifests = Object.fromEntries(nodes.map(({ spec }) => [spec.name, openIn(stores, spec.name)]))
  const copy = toPeers(context)
  const { groups, tooMany } = wanted(copy, manifests[source.spec.name] ?? new Map(), manifests)
  await dropTooMany(
    copy,
    options,
    tooMany.filter((one) => !removesInCopy(one)),
  )
  const streams = groups.flatMap((group) => streamsOf(group, new Map()))
  const sizes = streams.map(({ bytes }) => bytes)
  const progress = new PassProgress(context, 'last copy', sizes)
  const optionsFor = (to: Changed) => ({
    marks: digestCacheOf(context, to.peer, options),
    since: to.peer.spec.name in stores.changes ? null : (stores.before[to.peer.spec.name]?.id ?? ''),
    remove: removesInCopy(to) ? to.change.toRemove : [],
  })
  const moved = await Promise.all(
    streams.map((stream, k) =>
      copyFiles(
        copy,
        { ...options, leaving: streams.length, onBytes: (bytes) => progress.moved(k, bytes) },
        stream,
        optionsFor,
      ),
    ),
  )
  const listings = context.dryRun ? [] : moved.flatMap((one) => Object.entries(one.said))
  return {
    bytes: moved.reduce((sum, { bytes }) => sum + bytes, 0),
    files: groups.reduce((sum, { paths, to }) => sum + paths.length * to.length, 0),
    stores: listings.reduce((all, [name, text]) => withChanges(all, name, readChanges(text)), stores),
  }
}
