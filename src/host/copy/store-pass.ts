import { isTable } from '../../evnode/store/store.ts'
import { hostsAt } from '../../step-kit/step.ts'
import { type Difference, difference, type Listed, type Manifest } from '../listing/manifest.ts'
import { isPart, partOf } from '../transfer/read-parts.ts'
import type { DirectWays } from './direct-ways.ts'
import { PassProgress } from './pass-progress.ts'
import { bytesOf, readDigestsToCompare, settledIn } from './store-digests.ts'
import { type Copy, listStores, type StoreOptions, treeOn } from './store-list.ts'
import { bytesAlreadyOnPeers, copyPieces } from './store-pieces.ts'
import { type Changed, dropTooMany, type Group, streamsOf, timesLeaving } from './store-stream.ts'

/** What one pass over the peers moved. */
export interface Pass {
  readonly bytes: number
  readonly files: number
  /** How many tables the source has. */
  readonly tables: number
  /** Until evha knew what to copy, and by which way. */
  readonly manifestMs: number
  /** Until all of it had arrived. */
  readonly copyMs: number
  /** Until it was also read again and on the disk. */
  readonly ms: number
}

/** How a pass treats its source. */
export interface PassOptions extends StoreOptions {
  /** Ways from the source straight to peers; without them everything goes through the workstation. */
  readonly ways?: DirectWays
  /** Lists that are still valid, by node name: nothing has written to these stores since. */
  readonly listed?: Readonly<Record<string, Listed>>
}

/**
 * One pass of copying. evha lists source and peers, then copies what differs, without holes. Peers that lack the same files get them
 * at once, straight from the source or through the workstation. The peer's store is locked while files are written. After an
 * interruption the next pass copies the rest; if a way breaks, the workstation copies the rest.
 */
export async function copyPass(context: Copy, options: PassOptions): Promise<Pass> {
  const startedMs = context.now()
  const { from: source } = context
  const toList = hostsAt(context).filter(({ spec }) => options.listed?.[spec.name] === undefined)
  const listed = { ...options.listed, ...(await listStores(context, toList, options)) }
  const ofSource = listed[source.spec.name]
  const isSettled = ofSource === undefined ? () => true : settledIn(ofSource)
  const manifests = await readDigestsToCompare(context, options, listed, isSettled)
  const here = manifests[source.spec.name] ?? new Map()
  const { groups, tooMany } = wanted(context, here, manifests)
  await dropTooMany(context, options, tooMany)
  const inAll = groups.reduce((sum, { bytes, to }) => sum + bytes * to.length, 0)
  const ways = (await options.ways?.open(inAll)) ?? new Map()
  const manifestMs = context.now() - startedMs
  const streams = groups.flatMap((group) => streamsOf(group, ways))
  const what = options.tree === undefined ? 'copying' : `copying ${treeOn(options, source).what}`
  const known = { manifests, isSettled }
  const progress = new PassProgress(
    context,
    what,
    streams.map((stream) => stream.bytes - bytesAlreadyOnPeers(stream, here, known)),
  )
  const leaving = streams.reduce((sum, stream) => sum + timesLeaving(stream), 0)
  const moved = await Promise.all(
    streams.map((stream, k) =>
      copyPieces(
        context,
        {
          ...options,
          leaving,
          onBytes: (bytes) => progress.moved(k, bytes),
          onReading: () => progress.reading(),
        },
        stream,
        known,
      ),
    ),
  )
  const lost = moved.flatMap((one) => one.lost)
  for (const { peer, why } of lost) options.ways?.lose(peer, why)
  // This ends, because each time one peer less is reached straight.
  const rest = lost.length === 0 ? null : await copyPass(context, { ...options, listed: {} })
  const copiedAtMs = Math.max(startedMs + manifestMs, ...moved.map((one) => one.copiedAtMs))
  return {
    bytes: moved.reduce((sum, { bytes }) => sum + bytes, rest?.bytes ?? 0),
    files: groups.reduce((sum, { paths, to }) => sum + paths.length * to.length, 0),
    tables: [...here.keys()].filter(isTable).length,
    manifestMs,
    copyMs: copiedAtMs - startedMs + (rest?.copyMs ?? 0),
    ms: context.now() - startedMs,
  }
}

/** Groups the peers by the files that they lack, and lists those that have files too many. */
export function wanted(
  context: Pick<Copy, 'to'>,
  here: Manifest,
  manifests: Readonly<Record<string, Manifest>>,
) {
  const groups = new Map<string, Omit<Group, 'to'> & { readonly to: Changed[] }>()
  const tooMany: Changed[] = []
  for (const peer of context.to) {
    const change = withoutBegun(difference(here, manifests[peer.spec.name] ?? new Map()), here)
    if (change.toRemove.length > 0) tooMany.push({ peer, change })
    if (change.toCopy.length === 0) continue
    const key = change.toCopy.join('\0')
    const group = groups.get(key) ?? { paths: change.toCopy, to: [], bytes: bytesOf(change.toCopy, here) }
    group.to.push({ peer, change })
    groups.set(key, group)
  }
  return { groups: [...groups.values()], tooMany }
}

/** Keeps an interrupted copy of a large file as long as the source has the same version of it. */
function withoutBegun({ toCopy, toRemove }: Difference, here: Manifest): Difference {
  if (!toRemove.some(isPart)) return { toCopy, toRemove }
  const begun = new Set(
    toCopy.flatMap((path) => {
      const entry = here.get(path)
      return entry === undefined ? [] : [partOf(path, entry)]
    }),
  )
  return { toCopy, toRemove: toRemove.filter((path) => !begun.has(path)) }
}
